using Paxos.TestKit.AkkaCluster.Rewriting;

namespace Paxos.TestKit.AkkaCluster.Tests;

[Trait("Tier", "ci")]
public sealed class OutputFolderTests
{
    [Fact]
    public void A_package_is_rewritten_unless_it_is_kept_and_other_files_do_no_harm()
    {
        using var output = new TemporaryDirectory();
        // This assembly reads the clock, and no build has rewritten it.
        var original = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Microsoft.Data.Sqlite.dll"));
        string[] names = ["Vendor", "Shop", "Akka.Vendor", "Kept.Part", "xunit.part"];
        Array.ForEach(names, name => File.WriteAllBytes(output[$"{name}.dll"], original));
        File.WriteAllText(output["Vendor.pdb"], "");
        File.WriteAllText(output["native.dll"], "no assembly");
        using var folder = new OutputFolder(output.Path, output["cache"]);

        folder.Rewrite(new Origins(app: ["Shop"], kept: ["Shop", "Akka.Vendor", "Kept"]));

        Assert.Equal(["Vendor"], names.Where(name => !File.ReadAllBytes(output[$"{name}.dll"]).SequenceEqual(original)));
    }
}
