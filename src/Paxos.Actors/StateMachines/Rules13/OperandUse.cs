using System.Reflection;
using System.Reflection.Emit;
using Instructions = System.Collections.Generic.List<(System.Reflection.Emit.OpCode Code, System.Reflection.MemberInfo? Operand)>;

namespace Paxos.Actors.StateMachines;

/// <summary>Tells what a method does with the value that an IL instruction loads. It looks no further than the next branch.</summary>
internal static class OperandUse
{
    /// <summary>True if the loaded address is written to, or is passed with <c>ref</c> or <c>out</c>. In doubt, it is false.</summary>
    public static bool Writes(Instructions method, int load, int above = 0) =>
        TakerOf(method, load, above) is var (at, later) && method[at] switch
        {
            var (code, _) when code == OpCodes.Dup => Writes(method, at, above: 1),
            var (code, _) when code == OpCodes.Ldflda => Writes(method, at),
            (_, MethodBase callee) => callee.GetParameters() is var all && later < all.Length && !all[^(later + 1)].IsIn,
            var (code, _) => code == OpCodes.Initobj || (later > 0 && code.Name!.StartsWith("st", StringComparison.Ordinal)),
        };

    // Returns the instruction that takes the value from the stack, and how many later values it takes too.
    private static (int At, int Later)? TakerOf(Instructions method, int load, int above = 0)
    {
        for (var at = load + 1; at < method.Count; at++)
        {
            var (code, operand) = method[at];
            var (pops, pushes) = (CountOf(code.StackBehaviourPop), CountOf(code.StackBehaviourPush));
            if (code.FlowControl == FlowControl.Call && operand is MethodBase callee)
            {
                pops = callee.GetParameters().Length + (callee.IsStatic || code == OpCodes.Newobj ? 0 : 1);
                pushes = code == OpCodes.Newobj || (callee is MethodInfo { ReturnType: var result } && result != typeof(void)) ? 1 : 0;
            }
            else if (code.FlowControl is not (FlowControl.Next or FlowControl.Meta))
            {
                return null;
            }
            if (pops > above)
                return (at, above);
            above += pushes - pops;
        }
        return null;
    }

    // The names list the values, as in Popref_popi_pop1.
    private static int CountOf(StackBehaviour values) =>
        values is StackBehaviour.Pop0 or StackBehaviour.Push0 ? 0 : values.ToString().Split('_').Length;
}
