// What the tests of aca5d01 got from ImplicitUsings. This project has ImplicitUsings off, because the packages must not depend on it.
global using System;
global using System.Collections.Generic;
global using System.IO;
global using System.Linq;
global using System.Threading;
global using System.Threading.Tasks;
global using Xunit;
