using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>
/// Finds the lines of the user's code that can leave a simulation. .NET does not say who has started a thread or read a clock, so this
/// class searches the compiled code of each loaded assembly that has debug symbols.
/// </summary>
internal sealed class SuspectCalls
{
    private const int MaxShown = 6;

    private static readonly Dictionary<Escape, Regex> Patterns = new()
    {
        [Escape.Thread] = new(
            @"^(Thread\.Start|ThreadPool\.\w*Queue\w+|Task\.Yield|Channel\.Create\w+|Parallel\.\w+|(File|HttpClient|Socket)\.\w+Async)$"),
        [Escape.Blocking] = new(@"^(Task\.(Wait|WaitAll|WaitAny|Result)|SemaphoreSlim\.Wait|ManualResetEventSlim\.Wait|Thread\.Sleep)$"),
        [Escape.ClockOrChance] = new(
            @"^(DateTime(Offset)?\.(Utc)?Now|Stopwatch\.(Start|StartNew|GetTimestamp)|TimeProvider\.System|Environment\.TickCount(64)?"
            + @"|Guid\.(NewGuid|CreateVersion7)|Random\.\.ctor)$"),
    };

    private readonly MetadataReader metadata;
    private readonly Dictionary<int, string> suspects = [];

    private SuspectCalls(MetadataReader metadata, Regex pattern)
    {
        this.metadata = metadata;
        foreach (var member in metadata.MemberReferences)
        {
            if (NameOf(metadata.GetMemberReference(member)) is var name && pattern.IsMatch(name))
                suspects[MetadataTokens.GetToken(member)] = name == "Random..ctor" ? "new Random" : name;
        }
        for (var row = 1; row <= metadata.GetTableRowCount(TableIndex.MethodSpec); row++)
        {
            var generic = MetadataTokens.MethodSpecificationHandle(row);
            if (suspects.TryGetValue(MetadataTokens.GetToken(metadata.GetMethodSpecification(generic).Method), out var name))
                suspects[MetadataTokens.GetToken(generic)] = name;
        }
    }

    /// <summary>Returns a paragraph for the message of a failure, or an empty text.</summary>
    /// <param name="near">The class of the actor that has escaped, or else of the spec. Its own lines suffice if it has any.</param>
    public static string Describe(Escape escape, Type? near)
    {
        var name = near?.FullName?.Split('+', '[')[0] ?? "";
        var all = AppDomain.CurrentDomain.GetAssemblies()
            .Where(assembly => File.Exists(assembly.IsDynamic ? null : assembly.Location) && !LibraryCode.Contains(assembly))
            .SelectMany(assembly => FindIn(assembly, Patterns[escape]))
            .OrderByDescending(call => call.Type.AsSpan().CommonPrefixLength(name))
            .ToList();
        List<string> shown = [.. all.Where(call => call.Type == name || all[0].Type != name).Select(call => call.Text).Distinct()];
        return shown.Count == 0 ? "" : $"\nYour code has such calls here:\n   {string.Join("\n   ", shown.Take(MaxShown))}"
            + (shown.Count > MaxShown ? $"\n   and {shown.Count - MaxShown} more" : "");
    }

    private static List<(string Type, string Text)> FindIn(Assembly assembly, Regex pattern)
    {
        try
        {
            using var image = new PEReader(File.OpenRead(assembly.Location));
            image.TryOpenAssociatedPortablePdb(assembly.Location, OpenIfExists, out var found, out _);
            using var symbols = found;
            return symbols is null
                ? []
                : [.. new SuspectCalls(image.GetMetadataReader(), pattern).Find(image, symbols.GetMetadataReader())];
        }
        catch (Exception e) when (e is IOException or BadImageFormatException or UnauthorizedAccessException)
        {
            return [];
        }

        static Stream? OpenIfExists(string path) => File.Exists(path) ? File.OpenRead(path) : null;
    }

    private IEnumerable<(string Type, string Text)> Find(PEReader image, MetadataReader symbols)
    {
        foreach (var handle in metadata.MethodDefinitions)
        {
            var method = metadata.GetMethodDefinition(handle);
            var code = method.RelativeVirtualAddress == 0 ? [] : image.GetMethodBody(method.RelativeVirtualAddress).GetILBytes()!;
            for (var at = 0; at + sizeof(int) < code.Length; at++)
            {
                if ((ILOpCode)code[at] is not (ILOpCode.Call or ILOpCode.Callvirt or ILOpCode.Newobj)
                    || !suspects.TryGetValue(BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(at + 1)), out var callee))
                {
                    continue;
                }
                var points = symbols.GetMethodDebugInformation(handle).GetSequencePoints();
                var point = points.LastOrDefault(each => !each.IsHidden && each.Offset <= at);
                // The code of a package has symbols too, but no source on this machine.
                if (!point.Document.IsNil && symbols.GetString(symbols.GetDocument(point.Document).Name) is var file && File.Exists(file))
                    yield return (OutermostType(method.GetDeclaringType()), $"{callee} in {file}:line {point.StartLine}");
            }
        }
    }

    private string OutermostType(TypeDefinitionHandle handle) => metadata.GetTypeDefinition(handle) is var type && type.IsNested
        ? OutermostType(type.GetDeclaringType())
        : $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}".TrimStart('.');

    // For example "Task.Result".
    private string NameOf(MemberReference member)
    {
        var parent = member.Parent;
        if (parent.Kind == HandleKind.TypeSpecification)
        {
            var signature = metadata.GetBlobReader(metadata.GetTypeSpecification((TypeSpecificationHandle)parent).Signature);
            if (signature.ReadSignatureTypeCode() == SignatureTypeCode.GenericTypeInstance)
                (_, parent) = (signature.ReadSignatureTypeCode(), signature.ReadTypeHandle());
        }
        if (parent.Kind != HandleKind.TypeReference)
            return "";
        var type = metadata.GetString(metadata.GetTypeReference((TypeReferenceHandle)parent).Name);
        return $"{type.Split('`')[0]}.{metadata.GetString(member.Name).Replace("get_", "", StringComparison.Ordinal)}";
    }
}
