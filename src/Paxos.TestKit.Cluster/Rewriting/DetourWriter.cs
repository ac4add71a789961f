using Mono.Cecil;
using Mono.Cecil.Cil;
using Paxos.TestKit.AkkaCluster.Shims;

namespace Paxos.TestKit.AkkaCluster.Rewriting;

/// <summary>Puts a call of <see cref="Detours.Take"/> before the code of each method that has a <see cref="Detour"/>.</summary>
internal static class DetourWriter
{
    /// <returns>False: the method has no detour.</returns>
    public static bool Write(MethodDefinition method, MethodDefinition take)
    {
        if (method.IsStatic || DetourOf(method) is not { } detour)
            return false;
        var (code, first) = (method.Body.GetILProcessor(), method.Body.Instructions[0]);
        Add(code.Create(OpCodes.Ldc_I4, (int)detour), code.Create(OpCodes.Ldstr, method.Name), code.Create(OpCodes.Ldarg_0));
        Add(code.Create(OpCodes.Ldc_I4, method.Parameters.Count), code.Create(OpCodes.Newarr, method.Module.TypeSystem.Object));
        foreach (var parameter in method.Parameters)
        {
            Add(code.Create(OpCodes.Dup), code.Create(OpCodes.Ldc_I4, parameter.Index), code.Create(OpCodes.Ldarg, parameter));
            Add(code.Create(OpCodes.Box, parameter.ParameterType), code.Create(OpCodes.Stelem_Ref));
        }
        var declined = code.Create(OpCodes.Pop);
        var isVoid = method.ReturnType.MetadataType == MetadataType.Void;
        Add(code.Create(OpCodes.Call, method.Module.ImportReference(take)));
        Add(code.Create(OpCodes.Dup), code.Create(OpCodes.Brfalse, declined));
        Add(isVoid ? code.Create(OpCodes.Pop) : code.Create(OpCodes.Unbox_Any, method.ReturnType), code.Create(OpCodes.Ret), declined);
        return true;

        void Add(params Instruction[] added) => Array.ForEach(added, each => code.InsertBefore(first, each));
    }

    private static Detour? DetourOf(MethodDefinition method) => (method.DeclaringType.FullName, method.Name, method.Parameters.Count) switch
    {
        ("Akka.Remote.RemoteActorRef", "TellInternal", 2) => Detour.RemoteTell,
        ("Akka.Serialization.Serialization", "FindSerializerFor", 2) => Detour.Serialize,
        ("Akka.Actor.ActorBase", "AroundPreStart", 0) => Detour.ActorStart,
        ("Akka.Actor.LocalActorRefProvider", "TempPath", 0) => Detour.PathOfAsk,
        ("Akka.Persistence.Query.PersistenceQuery", "ReadJournalFor", 2) => Detour.OpenReadJournal,
        // The name depends on the app's version of Serilog.
        ("Serilog.Core.Logger", "Dispatch" or "PostLevelCheckEmit", 1) => Detour.SerilogEvent,
        _ when IsQuery(method) => Detour.Query,
        _ => null,
    };

    private static bool IsQuery(MethodDefinition method) => method is { IsPublic: true, ReturnType.Name: "Source`2" }
        && method.DeclaringType.Namespace.StartsWith("Akka.", StringComparison.Ordinal)
        && method.DeclaringType.Interfaces.Any(each => each.InterfaceType.Namespace == "Akka.Persistence.Query");
}
