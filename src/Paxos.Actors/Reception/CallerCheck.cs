using Paxos.Actors.Exceptions;
using Paxos.Actors.State;
using Paxos.Actors.Transport;
using Paxos.Actors.Users;
using Paxos.Protocol;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Reception;

/// <summary>Finds out which user has sent a message with calls.</summary>
/// <param name="hasCertificates">
/// True: the connections check whose certificate the sender has (<see cref="NodeRule"/>). False: only tokens count.
/// </param>
internal sealed class CallerCheck(UserDirectory users, StatusBoard board, bool hasCertificates)
{
    /// <exception cref="NotAppliedException">There is no such user, or this cannot be found out now.</exception>
    public async ValueTask<User> FindAsync(Proto.Calls calls)
    {
        var token = calls.Token.Length > 0 ? calls.Token : null;
        var certificate = hasCertificates ? calls.Certificate : "";
        if (token is null && CallerName.NodeIn(certificate) is { } node)
        {
            return IsMember(node)
                ? new User { Name = certificate, Admin = [""] }
                : throw Refusal($"The certificate is for node {node}, which is not a member of this cluster. {NodeCertificate.HowToNameUser("NAME")}");
        }
        var (user, refusal) = await users.AuthenticateAsync(
            token, CallerName.ClientIn(certificate), mayBeRemoved: false, CancellationToken.None).ConfigureAwait(false);
        return user ?? throw Refusal(refusal);
    }

    /// <exception cref="NotAppliedException">The user may not do this.</exception>
    /// <param name="user">Null: the cluster has no users, and everybody may do everything.</param>
    /// <inheritdoc cref="User.May" path="/param"/>
    public static void Demand(User? user, Access access, string key, bool isPrefix)
    {
        if (user?.Refuse(access, key, isPrefix) is { } refusal)
            throw Refusal(refusal);
    }

    /// <summary>True if the user was neither removed nor changed, or is a node that is still a member.</summary>
    public bool Holds(User user) => users.Holds(user) || (CallerName.NodeIn(user.Name) is { } node && IsMember(node));

    private bool IsMember(string node) =>
        NodeId.IsValid(node) && board.Logs.Membership.State.InForce?.Configuration.Find(new NodeId(node)) is not null;

    private static NotAppliedException Refusal(string reason) => new(NotAppliedReason.Forbidden, reason);
}
