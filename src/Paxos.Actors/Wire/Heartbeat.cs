using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Wire;

/// <param name="Addresses">The addresses of the nodes that the sender hears. The receiver may not know where one of them has moved.</param>
/// <param name="SentTo">The receiver's address, as the sender spells it. Empty: the sender has none.</param>
/// <param name="ReachedAt">
/// The sender's address, as the receiver spelled it in its last heartbeat. Empty: the sender does not hear the receiver.
/// </param>
/// <param name="Protocols">The protocol of each group that the sender hosts.</param>
/// <param name="WantsAnswer">True if the sender looks for its cluster. It gets an answer even from a node that otherwise ignores it.</param>
/// <param name="IsProbe">True if the sender does not know which node has the address.</param>
/// <param name="IsLagging">True if the sender is a learner that has not caught up in all groups.</param>
/// <param name="MemoryBytes">The sender's memory budget.</param>
/// <param name="StoredThrough">The marked position of the sender's store of decisions. Null: it has no open store.</param>
/// <param name="RoomBytes">The sender's free space above its reserve. Null: it is unknown.</param>
/// <param name="Removed">The receiver's incarnation, if the sender knows that an operator has removed it.</param>
/// <param name="AssumedSettings">The content of the sender's file of that name, for a new member. Empty: it has none.</param>
/// <param name="Obstacle">See <see cref="Protocol.SingleDecree.StoreCondition.Obstacle"/>.</param>
/// <param name="IsPreferred">True if the sender's own settings name it as a preferred leader.</param>
/// <param name="Cursor">How far the sender has replicated the receiver's store. Null: it has no open store.</param>
/// <param name="IsUnready">True if the sender must not be handed a leadership. Elections ignore it.</param>
/// <param name="BypassesQuarantines">True if the sender can reach the receiver in spite of a quarantine.</param>
/// <param name="Announced">What the sender knows of the receiver's store from the receiver's heartbeats, also from earlier ones.</param>
/// <param name="Begun">See <see cref="State.LogGroups.Begun"/>.</param>
/// <param name="Shapes">See <see cref="State.IShapeRecords.Content"/>. Empty: the sender has none, or the receiver is not new.</param>
internal sealed record Heartbeat(
    Hello Hello,
    string? Http,
    KeyLayout RegisterGroups,
    string Address,
    IReadOnlyDictionary<NodeId, string> Addresses,
    uint OpenEpoch = 0,
    string SentTo = "",
    string ReachedAt = "",
    IReadOnlyDictionary<string, string>? Protocols = null,
    long QuotaBytes = 0,
    bool WantsAnswer = false,
    bool IsProbe = false,
    bool IsLagging = false,
    long MemoryBytes = 0,
    ulong? StoredThrough = null,
    long? RoomBytes = null,
    Incarnation? Removed = null,
    Value AssumedSettings = default,
    string? Obstacle = null,
    bool IsPreferred = false,
    Protocol.SingleDecree.Cursor? Cursor = null,
    bool IsUnready = false,
    bool BypassesQuarantines = false,
    Protocol.SingleDecree.Announcement? Announced = null,
    EquatableArray<string> Begun = default,
    Value Shapes = default) : Message;
