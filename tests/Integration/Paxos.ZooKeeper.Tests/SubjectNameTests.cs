using System.Security.Cryptography.X509Certificates;
using Paxos.ZooKeeper.Server;

namespace Paxos.ZooKeeper.Tests;

public sealed class SubjectNameTests
{
    // Java's X500Principal.getName() returned these names.
    [Theory]
    [InlineData("CN=shop", "CN=shop")]
    [InlineData("C=DE, O=\"Example, Inc.\", CN=shop", "CN=shop,O=Example\\, Inc.,C=DE")]
    [InlineData("CN=\" a=b#c \"", "CN=\\ a\\=b\\#c\\ ")]
    [InlineData("E=a@b, CN=ü", "CN=ü,1.2.840.113549.1.9.1=#1603614062")]
    public void It_is_written_as_Java_does(string subject, string expected) =>
        Assert.Equal(expected, SubjectName.Of(new X500DistinguishedName(subject, X500DistinguishedNameFlags.None)));
}
