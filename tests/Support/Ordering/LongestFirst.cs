using Xunit.Abstractions;

namespace Paxos.Ordering;

/// <summary>Starts the test classes with <see cref="TakesLongAttribute"/> first. Otherwise one of them could run alone at the end.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) => testCollections.OrderByDescending(TakesLong);

    // Without a [Collection], each class is a collection with this name.
    private static bool TakesLong(ITestCollection collection) =>
        collection.TestAssembly.Assembly.GetType(collection.DisplayName.Replace("Test collection for ", "", StringComparison.Ordinal))
            ?.GetCustomAttributes(typeof(TakesLongAttribute).AssemblyQualifiedName).Any() == true;
}

[AttributeUsage(AttributeTargets.Class)]
public sealed class TakesLongAttribute : Attribute;
