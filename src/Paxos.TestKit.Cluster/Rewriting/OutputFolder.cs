using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Paxos.TestKit.AkkaCluster.Rewriting;

/// <summary>Replaces assemblies in the output folder of a test project by rewritten ones.</summary>
/// <remarks>
/// Invariant: no existing file is opened for writing, because it may be a hard link into NuGet's cache or the app's output. Each build
/// copies the originals again, so the results are kept in a cache.
/// </remarks>
internal sealed class OutputFolder : IDisposable
{
    private static readonly string OwnFile = typeof(OutputFolder).Assembly.Location;

    private readonly string folder;
    private readonly string cache;
    private readonly InMemoryResolver resolver = new();
    private readonly ModuleDefinition shims = ModuleDefinition.ReadModule(OwnFile, new ReaderParameters { InMemory = true });
    private readonly CallRewriter rewriter;

    public OutputFolder(string folder, string cache)
    {
        (this.folder, this.cache, rewriter) = (folder, cache, new CallRewriter(shims));
        // Cecil needs the enums of constants and attributes, which may be those of a shared framework.
        var frameworks = ((string?)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") ?? "").Split(Path.PathSeparator);
        foreach (var directory in frameworks.Select(Path.GetDirectoryName).Prepend(folder).Distinct())
            resolver.AddSearchDirectory(directory);
    }

    /// <summary>The assembly or the manifest in progress, for messages.</summary>
    public string? Current { get; private set; }

    public void Rewrite(Origins origins)
    {
        foreach (var file in Directory.GetFiles(folder, "*.dll"))
        {
            var origin = origins.Of(Current = Path.GetFileNameWithoutExtension(file));
            if (origin == Origin.Package)
                RewritePackage(file);
            else if (origin is not null)
                Rewrite(file, origin.Value);
        }
        foreach (var manifest in Directory.GetFiles(folder, "*.deps.json"))
            AddShimsTo(Current = manifest);
    }

    public void Dispose()
    {
        shims.Dispose();
        resolver.Dispose();
    }

    private static void Replace(string file, byte[] content)
    {
        File.Delete($"{file}.new");
        File.WriteAllBytes($"{file}.new", content);
        File.Move($"{file}.new", file, overwrite: true);
    }

    // A test may start the copy of its app as a process, and .NET loads only the assemblies that the app's manifest lists.
    private static void AddShimsTo(string file)
    {
        var (name, text) = (Path.GetFileName(OwnFile), File.ReadAllText(file));
        if (text.Contains(name, StringComparison.Ordinal) || JsonNode.Parse(text) is not JsonObject manifest)
            return;
        var library = $"{Path.GetFileNameWithoutExtension(name)}/0.0.0";
        foreach (var (_, target) in manifest["targets"]?.AsObject() ?? [])
            target![library] = new JsonObject { ["runtime"] = new JsonObject { [name] = new JsonObject() } };
        manifest["libraries"]?[library] = new JsonObject { ["type"] = "project", ["serviceable"] = false, ["sha512"] = "" };
        Replace(file, System.Text.Encoding.UTF8.GetBytes(manifest.ToJsonString()));
    }

    // A package may be precompiled or obfuscated, or lack an optional dependency. That must not fail the build.
    private void RewritePackage(string file)
    {
        try
        {
            Rewrite(file, Origin.Package);
        }
        catch (BadImageFormatException)
        {
            // A native library has no calls to redirect.
        }
        catch (Exception e) when (e is not (IOException or UnauthorizedAccessException))
        {
            Console.WriteLine($"Paxos.TestKit.Cluster : warning PAXOS1003: {Current} cannot be rewritten, and keeps the real clock. "
                + $"To accept that, add the item <PaxosKeep Include=\"{Current}\" /> to the test project. {e.Message}");
        }
    }

    private void Rewrite(string file, Origin origin)
    {
        var original = File.ReadAllBytes(file);
        var ofFile = Path.Combine(cache, Path.GetFileName(file));
        var hash = SHA256.HashData([.. original, .. shims.Mvid.ToByteArray(), (byte)origin]);
        var result = Path.Combine(ofFile, Convert.ToHexStringLower(hash, 0, 8));
        if (!Directory.Exists(result))
        {
            using var module = Read(file, withSymbols: true);
            if (rewriter.HasRewritten(module))
                return;
            if (Directory.Exists(ofFile))
                Directory.Delete(ofFile, recursive: true);
            var unfinished = Directory.CreateDirectory($"{result}.new").FullName;
            if (rewriter.Rewrite(module, origin))
                module.Write(Path.Combine(unfinished, Path.GetFileName(file)), new WriterParameters { WriteSymbols = module.HasSymbols });
            Directory.Move(unfinished, result);
        }
        foreach (var written in Directory.GetFiles(result))
            Replace(Path.Combine(folder, Path.GetFileName(written)), File.ReadAllBytes(written));
    }

    private ModuleDefinition Read(string file, bool withSymbols)
    {
        try
        {
            return ModuleDefinition.ReadModule(file, new ReaderParameters
            {
                InMemory = true,
                AssemblyResolver = resolver,
                SymbolReaderProvider = withSymbols ? new DefaultSymbolReaderProvider(throwIfNoSymbol: false) : null,
                // The folder may still have the symbols of an earlier build.
                ThrowIfSymbolsAreNotMatching = false,
            });
        }
        // Damaged symbols cost only the lines of stack traces.
        catch (Exception) when (withSymbols)
        {
            return Read(file, withSymbols: false);
        }
    }

    // Windows cannot replace a file that is open.
    private sealed class InMemoryResolver : DefaultAssemblyResolver
    {
        public override AssemblyDefinition Resolve(AssemblyNameReference name, ReaderParameters parameters) =>
            base.Resolve(name, new ReaderParameters { InMemory = true, AssemblyResolver = this });
    }
}
