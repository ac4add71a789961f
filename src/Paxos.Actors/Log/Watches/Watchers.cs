using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>The watchers of one group, in a radix tree of their topics and prefixes.</summary>
/// <remarks>Invariant: a command reaches only the watchers of its topics, and visits only the branches that lead to them.</remarks>
internal sealed class Watchers
{
    private readonly Branch root = new("");
    private readonly Dictionary<Watcher, (Branch Branch, LinkedListNode<Watcher> Node)> places = [];
    private readonly List<Watcher> ended = [];

    public int Count => places.Count;

    public IEnumerable<Watcher> All => places.Keys;

    public void Add(Watcher watcher)
    {
        var (path, branch) = (watcher.TopicOrPrefix, root);
        while (branch.Path.Length < path.Length)
        {
            var child = branch.Toward(path) ?? branch.Adopt(new Branch(path));
            var common = child.Path.AsSpan().CommonPrefixLength(path);
            branch = common == child.Path.Length ? child : branch.Adopt(new Branch(path[..common]));
            if (branch != child)
                branch.Adopt(child);
        }
        var others = watcher.IsPrefix ? branch.OfPrefix ??= [] : branch.OfTopic ??= [];
        places.Add(watcher, (branch, others.AddLast(watcher)));
    }

    public void Remove(Watcher watcher)
    {
        if (!places.Remove(watcher, out var place))
            return;
        place.Node.List!.Remove(place.Node);
        for (var branch = place.Branch; branch is { IsNeeded: false, Parent: { } parent }; branch = parent)
        {
            parent.Children!.Remove(branch.Path[parent.Path.Length]);
            if (branch.Children?.Values.SingleOrDefault() is { } only)
                parent.Adopt(only);
        }
    }

    /// <summary>Offers a command to the watchers of its topics, and removes those that end.</summary>
    public void Offer(Notified command)
    {
        if (command.Set is not { } set)
        {
            OfferAlong(command.Topic, command);
        }
        else if (set.Count > INotificationSet.MaxEager)
        {
            OfferLarge(set, command);
        }
        else
        {
            // A watcher ignores a command that it has got for another topic.
            foreach (var (topic, _) in set.About())
                OfferAlong(topic, command);
        }
        foreach (var watcher in ended)
            Remove(watcher);
        ended.Clear();
    }

    /// <summary>Ends and removes all watchers. They have everything up to the index.</summary>
    public void Pause(ulong through)
    {
        foreach (var watcher in All.ToArray())
        {
            watcher.Pause(through);
            Remove(watcher);
        }
    }

    private void OfferAlong(string topic, Notified command)
    {
        for (var at = root; at is not null && topic.StartsWith(at.Path, StringComparison.Ordinal); at = at.Toward(topic))
        {
            OfferTo(at.OfPrefix, command);
            if (at.Path.Length == topic.Length)
                OfferTo(at.OfTopic, command);
        }
    }

    // A set may have millions of topics, so the tree asks the set.
    private void OfferLarge(INotificationSet set, Notified command)
    {
        for (var open = new Stack<Branch>([root]); open.TryPop(out var branch);)
        {
            if (!set.About(branch.Path).Any())
                continue;
            OfferTo(branch.OfPrefix, command);
            if (branch.OfTopic?.Count > 0 && set.About(branch.Path, isPrefix: false).Any())
                OfferTo(branch.OfTopic, command);
            foreach (var child in branch.Children?.Values ?? Enumerable.Empty<Branch>())
                open.Push(child);
        }
    }

    private void OfferTo(LinkedList<Watcher>? watchers, Notified command)
    {
        for (var node = watchers?.First; node is not null; node = node.Next)
        {
            if (!node.Value.Offer(command))
                ended.Add(node.Value);
        }
    }

    /// <param name="path">All topics and prefixes at and below this branch begin with it.</param>
    private sealed class Branch(string path)
    {
        public string Path => path;

        public Branch? Parent { get; private set; }

        /// <summary>By the character that follows the path.</summary>
        public Dictionary<char, Branch>? Children { get; private set; }

        public LinkedList<Watcher>? OfTopic { get; set; }

        public LinkedList<Watcher>? OfPrefix { get; set; }

        public bool IsNeeded => OfTopic?.Count > 0 || OfPrefix?.Count > 0 || Children?.Count > 1;

        public Branch? Toward(string topic) => topic.Length > path.Length ? Children?.GetValueOrDefault(topic[path.Length]) : null;

        public Branch Adopt(Branch child)
        {
            child.Parent = this;
            return (Children ??= [])[child.Path[path.Length]] = child;
        }
    }
}
