using System.Reflection;
using LinqToDB.Data;
using LinqToDB.DataProvider;
using LinqToDB.Internal.Infrastructure;
using Paxos.MariaDb;

namespace Paxos.Actors.Tests;

/// <summary>A provider of linq2db under a name that Paxos does not know. It stands for SQL Server, and talks to MariaDB.</summary>
public class UnknownProvider : DispatchProxy
{
    private static readonly IDataProvider Real = DataConnection.GetDataProvider(MariaDbServer.Provider, "Host=unused")!;

    /// <summary>All that linq2db needs of a provider.</summary>
    public interface IProvider : IDataProvider, IInfrastructure<IServiceProvider>;

    public static string Name { get; } = Register("Unknown");

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name == "get_Name"
        ? "Unknown"
        : targetMethod.Invoke(Real, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);

    private static string Register(string name)
    {
        DataConnection.AddDataProvider(name, Create<IProvider, UnknownProvider>());
        return name;
    }
}
