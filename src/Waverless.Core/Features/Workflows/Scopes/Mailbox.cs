namespace Waverless.Workflows;

/// <summary>Pairs the events of a run with its waits, in the order in which the events arrived.</summary>
internal sealed class Mailbox(WorkflowRun run)
{
    private readonly Dictionary<string, Topic> _topics = [];
    private readonly HashSet<string> _unreadNames = [];

    // Topics that may have both an event and a wait, by the position of their oldest event.
    private readonly PriorityQueue<Topic, int> _due = new();
    private int _delivered;
    private int _arrived;

    /// <summary>The unread events in the order of their arrival.</summary>
    public IEnumerable<HistoryItem> Unread =>
        _topics
            .Values.SelectMany(topic => topic.Events)
            .Order()
            .Select(one => run.History[one.Position]);

    public IEnumerable<KeyValuePair<string, int>> Counts =>
        _unreadNames.Select(name => KeyValuePair.Create(name, _topics[name].Events.Count));

    /// <inheritdoc cref="WorkflowRun.RejectedEvents"/>
    public List<RejectedEvent>? Rejected { get; private set; }

    /// <summary>Adds the event at a position of the history.</summary>
    public void AddEvent(int position)
    {
        var topic = TopicOf(run.Unreadable.Unmark(position).Name);
        topic.Events.Enqueue((position, _arrived++));
        _unreadNames.Add(run.History[position].Name);
        Schedule(topic);
    }

    /// <remarks>
    /// The newest wait for a name comes first, because the code may have left older ones behind in
    /// <c>Task.WhenAny</c>. Waits that began together keep their order.
    /// </remarks>
    public void AddWait(OpenStep wait)
    {
        var topic = TopicOf(wait.Item.Name);
        topic.Waits.Enqueue(wait, (-wait.InputsAtStart - _delivered, wait.Number));
        Schedule(topic);
    }

    /// <summary>Removes the oldest event that an open wait accepts. Null if there is none.</summary>
    public (OpenStep Wait, HistoryItem Event)? Take()
    {
        while (_due.TryDequeue(out var topic, out var position))
        {
            topic.IsDue = false;
            if (FirstWaitOf(topic) is not { } wait)
            {
                continue;
            }

            var (raised, index) = (run.History[position], topic.Events.Peek().Index);
            var isDead = run.Setup.RejectedEvents.Contains(index);
            var isAccepted = wait.Accepts(raised, isDead);
            if (run.BlockedReason is not null)
            {
                // The event stays unread, and waits for other code.
                return null;
            }

            topic.Events.Dequeue();
            if (topic.Events.Count == 0)
            {
                _unreadNames.Remove(raised.Name);
            }

            Schedule(topic);
            if (isAccepted)
            {
                _delivered++;
                return (wait, raised);
            }

            run.Unreadable.Mark(position);
            if (run.IsExact && !isDead)
            {
                (Rejected ??= []).Add(new(index, raised, wait.IgnoredReason!));
            }
        }

        return null;
    }

    private OpenStep? FirstWaitOf(Topic topic)
    {
        OpenStep? wait;
        while (topic.Waits.TryPeek(out wait, out _) && !run.Open.Contains(wait.Number))
        {
            topic.Waits.Dequeue();
        }

        return wait;
    }

    private void Schedule(Topic topic)
    {
        if (!topic.IsDue && topic.Events.TryPeek(out var oldest))
        {
            topic.IsDue = true;
            _due.Enqueue(topic, oldest.Position);
        }
    }

    private Topic TopicOf(string name) =>
        _topics.GetValueOrDefault(name) ?? (_topics[name] = new());

    private sealed class Topic
    {
        public Queue<(int Position, int Index)> Events { get; } = [];

        public PriorityQueue<OpenStep, (int, long)> Waits { get; } = new();

        public bool IsDue { get; set; }
    }
}
