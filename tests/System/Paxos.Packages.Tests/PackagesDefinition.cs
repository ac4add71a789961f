namespace Paxos.Packages.Tests;

/// <summary>The test classes of this collection share one folder, so each package is extracted once.</summary>
[CollectionDefinition(nameof(Packages))]
public sealed class PackagesDefinition : ICollectionFixture<Packages>;
