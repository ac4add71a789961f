using System.Text;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Registers;

/// <summary>The changes of a transaction, in the order of its steps.</summary>
internal sealed class TransactionChanges(List<(string Topic, Value Notification)> changes)
    : NotificationList(changes, changes.Sum(change => StoredRegister.SizeOf(change.Topic.Length, change.Notification.Bytes.Length)));

/// <summary>The deletions of a prefix or of a session's keys, in the order of the keys.</summary>
internal sealed class DeletedKeys(RegisterTable deleted, Value deletion) : INotificationSet
{
    public int Count => deleted.Count;

    public long SizeBytes => deleted.SizeBytes;

    public IEnumerable<(string Topic, Value Notification)> About(string topicOrPrefix, bool isPrefix) => isPrefix
        ? deleted.Range(topicOrPrefix).Stored.Select(register => (Encoding.UTF8.GetString(register.Key), deletion))
        : deleted.Find(topicOrPrefix) is null ? [] : [(topicOrPrefix, deletion)];
}
