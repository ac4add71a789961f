using Paxos.Actors.Decisions;
namespace Paxos.Actors.Registers;

public static class RegisterStoreExtensions
{
    /// <summary>Returns a register with values of one type.</summary>
    /// <inheritdoc cref="PaxosExtension.Register"/>
    public static IRegister<T> Register<T>(this IRegisterStore store, string key, ICodec<T>? codec = null) => InstanceName.Problem(key) is { } problem
        ? throw new ArgumentException(problem, nameof(key))
        : new Register<T>(store, key, codec ?? Codecs.For<T>());
}
