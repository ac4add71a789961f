using System.Reflection;
using Paxos.Fuzzing;
using Paxos.ZooKeeper.Records;

namespace Paxos.ZooKeeper.Tests;

/// <summary>Covers the reader of each record in the schema.</summary>
public sealed class RecordFuzzTests
{
    private const int Rounds = 1000;

    private static readonly Type[] Records =
        [.. typeof(IRecord).Assembly.GetTypes().Where(type => type.IsClass && type.IsAssignableTo(typeof(IRecord)))];

    public static TheoryData<string> Names => [.. Records.Select(record => record.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Bytes_are_a_record_or_are_refused(string record) => typeof(RecordFuzzTests)
        .GetMethod(nameof(Check), BindingFlags.NonPublic | BindingFlags.Static)!
        .MakeGenericMethod(Records.Single(type => type.Name == record))
        .Invoke(null, []);

    private static void Check<T>()
        where T : IRecord
    {
        var read = typeof(T).GetMethod("Read")!.CreateDelegate<RecordReader.Reading<T>>();
        // Records contain arrays, so their bytes are compared.
        var taken = Fuzz.Bytes(
            Rounds,
            [Write((T)Sample(typeof(T), isNull: false)), Write((T)Sample(typeof(T), isNull: true))],
            bytes =>
            {
                var reader = new RecordReader(bytes);
                return Convert.ToHexString(Write(read(ref reader)));
            },
            [typeof(FormatException)],
            Convert.FromHexString);
        Assert.InRange(taken, Fuzz.Rounds(Rounds) / 100, Fuzz.Rounds(Rounds) - 1);
    }

    private static byte[] Write(IRecord record)
    {
        var writer = new RecordWriter();
        record.Write(writer);
        return writer.Written.ToArray();
    }

    /// <param name="isNull">True: every text, buffer and vector is null.</param>
    private static object Sample(Type type, bool isNull)
    {
        var fields = type.GetConstructors().Single().GetParameters();
        return Activator.CreateInstance(type, [.. fields.Select(field => Value(field.ParameterType, isNull))])!;
    }

    private static object? Value(Type type, bool isNull)
    {
        if (type.IsPrimitive)
            return Convert.ChangeType(1, type, provider: null);
        if (type.IsAssignableTo(typeof(IRecord)))
            return Sample(type, isNull);
        if (type == typeof(ReadOnlyMemory<byte>))
            return new ReadOnlyMemory<byte>((byte[]?)Value(typeof(byte[]), isNull));
        if (isNull)
            return null;
        if (type == typeof(string))
            return "/ä/€";
        var items = Array.CreateInstance(type.GetElementType()!, 2);
        for (var i = 0; i < items.Length; i++)
            items.SetValue(Value(type.GetElementType()!, isNull), i);
        return items;
    }
}
