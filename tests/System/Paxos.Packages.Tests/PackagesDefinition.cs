namespace Paxos.Packages.Tests;

/// <summary>The test classes of this collection share one feed, so the build is packed once.</summary>
[CollectionDefinition(nameof(Packages))]
public sealed class PackagesDefinition : ICollectionFixture<Packages>;
