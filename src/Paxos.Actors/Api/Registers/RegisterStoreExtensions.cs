using Paxos.Actors.Decisions;
namespace Paxos.Actors.Registers;

public static class RegisterStoreExtensions
{
    /// <summary>Returns a register with values of one type.</summary>
    /// <inheritdoc cref="PaxosExtension.Register"/>
    public static IRegister<T> Register<T>(this IRegisterStore store, string key, ICodec<T>? codec = null) => InstanceName.Problem(key) is { } problem
        ? throw new ArgumentException(problem, nameof(key))
        : new Register<T>(store, key, codec ?? Codecs.For<T>());

    /// <summary>
    /// Copies all registers with the prefix into memory, and keeps the copy current until it is disposed. When the call returns, the copy has
    /// every write that was acknowledged before the call.
    /// </summary>
    /// <param name="ct">Cancels only the opening.</param>
    /// <exception cref="ArgumentException">The prefix spans groups.</exception>
    public static Task<RegisterView<T>> OpenViewAsync<T>(this IRegisterStore store, string prefix, ICodec<T>? codec = null, CancellationToken ct = default) =>
        RegisterView<T>.OpenAsync(store, prefix, codec ?? Codecs.For<T>(), ct);
}
