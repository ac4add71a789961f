using System.Data.Common;
using System.Linq.Expressions;
using System.Reflection;

namespace Paxos.Actors.Storage;

/// <summary>Uses members that <see cref="DbConnection"/> lacks. The app brings the driver, so this needs reflection.</summary>
internal static class DriverHooks
{
    /// <summary>Makes the driver drop the pool of this connection's string. All common drivers have a method for that.</summary>
    public static void ClearPool(DbConnection closed) =>
        closed.GetType().GetMethod("ClearPool", BindingFlags.Public | BindingFlags.Static, [closed.GetType()])?.Invoke(null, [closed]);

    /// <summary>
    /// Returns an action that makes a connection ask for its password when it logs in, or null if the driver cannot do that. Npgsql and
    /// MySqlConnector can, if the connection string has no password.
    /// </summary>
    public static Action<DbConnection>? AskAtLogin(Type connection, Func<string?> password)
    {
        if (connection.GetProperty("ProvidePasswordCallback") is not { CanWrite: true } property
            || property.PropertyType.GetMethod(nameof(Action.Invoke)) is not { } signature
            || signature.ReturnType != typeof(string))
        {
            return null;
        }
        var ignored = signature.GetParameters().Select(parameter => Expression.Parameter(parameter.ParameterType));
        var callback = Expression.Lambda(property.PropertyType, Expression.Invoke(Expression.Constant(password)), ignored).Compile();
        return closed => property.SetValue(closed, callback);
    }
}
