using Paxos.Protocol;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>Compares registers, and then runs one of two lists of steps, atomically and at one revision.</summary>
/// <remarks>Each key may appear once in each branch, and all keys must be in one group. The values that are read may have 1 MiB together.</remarks>
public sealed record RegisterTransaction
{
    /// <summary>Lists up to this length are always accepted. The checks and the longer branch may have 10,000 items together.</summary>
    public const int MaxItems = RegisterCommand.Transaction.MaxItems;

    /// <summary>The maximum size of all keys and values together. Each check and step counts 40 bytes more.</summary>
    public const int MaxBytes = RegisterCommand.Transaction.MaxBytes;

    public IReadOnlyList<RegisterCheck> If { get; init; } = [];

    /// <summary>Runs if all checks hold, or if there are none.</summary>
    public IReadOnlyList<RegisterStep> Then { get; init; } = [];

    public IReadOnlyList<RegisterStep> Else { get; init; } = [];

    /// <inheritdoc cref="RegisterCommand.Transaction.Attempt"/>
    internal UInt128? Attempt { get; init; }

    internal RegisterCommand.Transaction ToCommand() => Attempt is not null && (Else.Count > 0 || Then.Any(step => !step.IsWrite))
        ? throw new ArgumentException("A store must not add reads or a second branch to the transaction of a function or an update.")
        : new(Checks, new([.. Then.Select(step => step.Command)]), new([.. Else.Select(step => step.Command)])) { Attempt = Attempt };

    private EquatableArray<KeyComparison> Checks => new([.. If.Select(check => check.Comparison)]);
}

/// <summary>How the register must relate to the operand of a <see cref="RegisterCheck"/>.</summary>
public enum RegisterRelation
{
    Equal = Relation.Equal,
    NotEqual = Relation.NotEqual,
    Less = Relation.Less,
    Greater = Relation.Greater,
}

/// <summary>A comparison in a <see cref="RegisterTransaction"/>.</summary>
public sealed class RegisterCheck
{
    private RegisterCheck(string key, RegisterRelation relation, ulong version, Value? value) =>
        Comparison = new(key, Enum.IsDefined(relation) ? (Relation)relation : throw new ArgumentOutOfRangeException(nameof(relation)), version, value);

    public string Key => Comparison.Key;

    internal KeyComparison Comparison { get; }

    /// <summary>Compares the version. An absent key has version 0.</summary>
    public static RegisterCheck Version(string key, ulong version, RegisterRelation relation = RegisterRelation.Equal) => new(key, relation, version, null);

    /// <summary>Compares the value bytewise. The check fails for an absent key, whatever the relation is.</summary>
    public static RegisterCheck Value(string key, ReadOnlyMemory<byte> value, RegisterRelation relation = RegisterRelation.Equal) =>
        new(key, relation, 0, new Value(value));

    public static RegisterCheck Absent(string key) => Version(key, 0);

    public static RegisterCheck Exists(string key) => Version(key, 0, RegisterRelation.Greater);
}

/// <summary>A read, a put or a delete in a <see cref="RegisterTransaction"/>. <see cref="RegisterOptions"/> describes the optional arguments.</summary>
public sealed class RegisterStep
{
    internal RegisterStep(RegisterCommand command) => Command = command;

    public string Key => Command.Key;

    /// <summary>False for a read.</summary>
    public bool IsWrite => Command is not RegisterCommand.Get;

    internal RegisterCommand Command { get; }

    public static RegisterStep Get(string key) => new(new RegisterCommand.Get(key));

    public static RegisterStep Put(string key, ReadOnlyMemory<byte> value, TimeSpan? ttl = null, ulong? session = null, ulong? fencingToken = null) =>
        new(new RegisterOptions { Ttl = ttl, Session = session, FencingToken = fencingToken }.ToPut(key, value));

    public static RegisterStep Delete(string key, ulong? fencingToken = null) => new(new RegisterOptions { FencingToken = fencingToken }.ToDelete(key));
}

/// <param name="Succeeded">True if all checks held, so that <see cref="RegisterTransaction.Then"/> ran.</param>
/// <param name="Revision">The new version of every key that was put.</param>
/// <param name="Results">One for each step of the branch that ran.</param>
public sealed record RegisterTransactionResult(bool Succeeded, ulong Revision, IReadOnlyList<RegisterStepResult> Results);

/// <summary>What a step found, before the transaction changed anything.</summary>
/// <param name="Version">0: the key was absent.</param>
/// <param name="Value">Null: the key was absent, or the step was not a read.</param>
public sealed record RegisterStepResult(string Key, ulong Version, ReadOnlyMemory<byte>? Value);
