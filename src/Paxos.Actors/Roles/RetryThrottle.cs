namespace Paxos.Actors.Roles;

/// <summary>
/// Limits how often all groups of a node together repeat messages. After a network failure, the repeats of thousands of groups would delay
/// the answers.
/// </summary>
internal sealed class RetryThrottle(int perSecond)
{
    private readonly int perSecond = perSecond;
    private int waiting;

    public Retrier NewRetrier() => new(this);

    internal sealed class Retrier(RetryThrottle throttle)
    {
        private bool isWaiting;

        /// <summary>Returns how long the role has to wait before it repeats its message.</summary>
        /// <param name="alone">The delay if no other role waits.</param>
        public TimeSpan Begin(TimeSpan alone)
        {
            if (!isWaiting)
                Interlocked.Increment(ref throttle.waiting);
            isWaiting = true;
            var share = TimeSpan.FromSeconds((double)Volatile.Read(ref throttle.waiting) / throttle.perSecond);
            return share <= alone ? alone : share + alone;
        }

        public void End()
        {
            if (isWaiting)
                Interlocked.Decrement(ref throttle.waiting);
            isWaiting = false;
        }
    }
}
