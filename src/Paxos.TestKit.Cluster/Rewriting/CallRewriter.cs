using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using Paxos.TestKit.AkkaCluster.Shims;

namespace Paxos.TestKit.AkkaCluster.Rewriting;

/// <summary>Redirects a module's calls of clocks, random numbers and the thread pool to the shims.</summary>
/// <remarks>Each instruction keeps its place, so the lines of the debug symbols stay right.</remarks>
internal sealed partial class CallRewriter
{
    private const string CacheOptions = "Microsoft.Extensions.Caching.Memory.MemoryCacheOptions";

    private readonly ModuleDefinition shims;
    private readonly HashSet<string> replacedTypes = [CacheOptions];
    private readonly Dictionary<string, MethodDefinition> byOriginal = [];

    /// <param name="shims">The module of this assembly.</param>
    public CallRewriter(ModuleDefinition shims)
    {
        this.shims = shims;
        foreach (var type in shims.Types)
        {
            var original = type.CustomAttributes.FirstOrDefault(it => it.AttributeType.Name == nameof(ShimsOfAttribute));
            foreach (var shim in type.Methods.Where(method => method.IsPublic && original is not null))
            {
                var parameters = shim.Parameters.Where(parameter => parameter.Name != "self");
                var replaced = (string)original!.ConstructorArguments[0].Value;
                replacedTypes.Add(replaced);
                byOriginal.Add(KeyOf(replaced, shim.Name, parameters), shim);
            }
        }
    }

    public bool HasRewritten(ModuleDefinition module) => module.Assembly.CustomAttributes.Any(attribute =>
        attribute.AttributeType.Name == nameof(IgnoresAccessChecksToAttribute) && attribute.AttributeType.Scope.Name == ShimsName);

    private string ShimsName => shims.Assembly.Name.Name;

    /// <returns>False: the module has no such call.</returns>
    public bool Rewrite(ModuleDefinition module, Origin origin)
    {
        // Reading the code of each package would slow down the first build.
        if (origin == Origin.Package && !module.GetMemberReferences().Any(member => HasShims(member.DeclaringType)))
            return false;
        var (isChanged, take) = (false, MethodOf(typeof(Detours), nameof(Detours.Take)));
        foreach (var method in module.GetTypes().SelectMany(type => type.Methods).Where(method => method.HasBody))
        {
            foreach (var call in method.Body.Instructions.Where(IsCall).ToList())
            {
                isChanged |= Redirect(method, call, origin) || PrepareCache(method, call)
                    || (origin == Origin.Akka && PrepareWait(method, call));
            }
            isChanged |= DetourWriter.Write(method, take);
        }
        var mark = new CustomAttribute(module.ImportReference(MethodOf(typeof(IgnoresAccessChecksToAttribute), ".ctor")));
        mark.ConstructorArguments.Add(new CustomAttributeArgument(module.TypeSystem.String, ShimsName));
        module.Assembly.CustomAttributes.Add(mark);
        return isChanged;
    }

    private bool HasShims(TypeReference type) => replacedTypes.Contains(type.FullName);

    private static bool GetsShim(TypeDefinition caller, TypeReference original, Origin origin) => original.Name switch
    {
        // A package may use it for names that must differ between runs, such as those of files or of generated types.
        nameof(Guid) => origin != Origin.Package,
        "Channel" or nameof(Task) or nameof(Random) => true,
        // The kit adapts the clocks of Akka.Streams in another way, which needs the real time.
        _ => caller.Module.Name != "Akka.Streams.dll" && caller.FullName != "Akka.Util.TickTimeTokenBucket",
    };

    // A prefix, such as "constrained", needs the original instruction. Ldftn makes a delegate of a static method.
    private static bool IsCall(Instruction instruction) => instruction.Previous?.OpCode.OpCodeType != OpCodeType.Prefix
        && instruction is { OpCode.Code: Code.Call or Code.Callvirt or Code.Newobj, Operand: MethodReference }
            or { OpCode.Code: Code.Ldftn, Operand: MethodReference { HasThis: false } };

    private static string KeyOf(string type, string method, IEnumerable<ParameterDefinition> parameters) =>
        $"{type}.{Accessor().Replace(method, "")}({string.Join(',', parameters.Select(parameter => parameter.ParameterType.Name))})";

    private bool Redirect(MethodDefinition caller, Instruction call, Origin origin)
    {
        var original = (MethodReference)call.Operand;
        if (!HasShims(original.DeclaringType) || !GetsShim(caller.DeclaringType, original.DeclaringType, origin))
            return false;
        var name = call.OpCode == OpCodes.Newobj ? "New" : original.Name;
        var isStatic = caller is { IsConstructor: true, IsStatic: true };
        if (((isStatic ? Find($"{name}Static") : null) ?? Find(name)) is not { } shim
            || (isStatic && shim.CustomAttributes.Any(attribute => attribute.AttributeType.Name == nameof(PerRunAttribute))))
        {
            return false;
        }
        var target = caller.Module.ImportReference(shim);
        if (original is GenericInstanceMethod generic)
            target = new GenericInstanceMethod(target) { GenericArguments = { generic.GenericArguments[0] } };
        (call.OpCode, call.Operand) = (call.OpCode == OpCodes.Ldftn ? OpCodes.Ldftn : OpCodes.Call, target);
        return true;

        MethodDefinition? Find(string method) =>
            byOriginal.GetValueOrDefault(KeyOf(original.DeclaringType.FullName, method, original.Parameters));
    }

    private bool PrepareCache(MethodDefinition caller, Instruction call)
    {
        if (call is not { OpCode.Code: Code.Newobj, Operand: MethodReference { DeclaringType.FullName: CacheOptions } })
            return false;
        var (code, hook) = (caller.Body.GetILProcessor(), MethodOf(typeof(Detours), nameof(Detours.OnCacheOptions)));
        caller.Body.SimplifyMacros();
        code.InsertAfter(call, code.Create(OpCodes.Call, caller.Module.ImportReference(hook)));
        code.InsertAfter(call, code.Create(OpCodes.Dup));
        caller.Body.OptimizeMacros();
        return true;
    }

    private bool PrepareWait(MethodDefinition caller, Instruction call)
    {
        var wait = (MethodReference)call.Operand;
        if (wait.DeclaringType is not { Namespace: "System.Threading.Tasks", Name: "Task" or "Task`1" })
            return false;
        if (wait is { Name: nameof(Task.Wait), Parameters: [{ ParameterType.Name: nameof(TimeSpan) }] })
        {
            (call.OpCode, call.Operand) = (OpCodes.Call, Import(nameof(BlockingWaits.Wait)));
            return true;
        }
        // The compiler's own awaits get an awaiter too, but only in MoveNext.
        if (wait.HasParameters || !(wait.Name is "Wait" or "get_Result" || (wait.Name == "GetAwaiter" && caller.Name != "MoveNext")))
            return false;
        // Branches may lead to the old instruction, so it becomes the first of the three.
        var code = caller.Body.GetILProcessor();
        caller.Body.SimplifyMacros();
        code.InsertAfter(call, code.Create(call.OpCode, wait));
        code.InsertAfter(call, code.Create(OpCodes.Call, Import(nameof(BlockingWaits.Before))));
        (call.OpCode, call.Operand) = (OpCodes.Dup, null);
        caller.Body.OptimizeMacros();
        return true;

        MethodReference Import(string name) => caller.Module.ImportReference(MethodOf(typeof(BlockingWaits), name));
    }

    private MethodDefinition MethodOf(Type type, string name) => shims.GetType(type.FullName).Methods.Single(method => method.Name == name);

    [GeneratedRegex("^[gs]et_")]
    private static partial Regex Accessor();
}
