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

    /// <summary>Returns an action that subscribes once to a connection's notices. It does nothing unless the driver is Npgsql.</summary>
    /// <param name="onNotice">Gets the name of the server's function that has sent the notice.</param>
    public static Action<DbConnection> ListenToNotices(Type connection, Action<string?> onNotice)
    {
        if (connection.GetEvent("Notice") is not { EventHandlerType: { } type } notice)
            return _ => { };
        var parameters = type.GetMethod(nameof(Action.Invoke))!.GetParameters()
            .Select(each => Expression.Parameter(each.ParameterType)).ToList();
        var routine = Expression.Property(Expression.Property(parameters[1], "Notice"), "Routine");
        var handler = Expression.Lambda(type, Expression.Invoke(Expression.Constant(onNotice), routine), parameters).Compile();
        return open =>
        {
            notice.RemoveEventHandler(open, handler);
            notice.AddEventHandler(open, handler);
        };
    }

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
