using Paxos.Actors.Log;
using Paxos.Actors.Platforms;

namespace Paxos.Actors.Registers;

/// <summary>A store that knows the clock and the lifetime of its actor system. An app's own store does not.</summary>
internal interface IHasContext
{
    SessionContext? Context { get; }

    static Platform PlatformOf(IRegisterStore? store) => (store as IHasContext)?.Context?.Platform ?? Platform.Real;
}
