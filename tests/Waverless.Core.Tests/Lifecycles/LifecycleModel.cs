namespace Waverless.Lifecycles;

/// <summary>
/// Predicts what <see cref="LifecycleApp"/> does, from the tables of states in the guides for timers, jobs
/// and workflows. Uses no type of the product. Crashes, renames and repartitionings change nothing here.
/// </summary>
internal sealed class LifecycleModel
{
    private const int RetentionHours = 7 * 24;

    private readonly List<Work> _queue = [];
    private readonly List<ModelRun> _runs = [];
    private readonly Dictionary<string, ModelRun> _workflows = [];
    private readonly Dictionary<string, Work> _jobs = [];
    private readonly Dictionary<string, Schedule> _timers = [];
    private bool _isLimited;
    private bool _isBroken;

    /// <summary>The time in hours.</summary>
    public int Now { get; private set; }

    public bool IsHeld { get; private set; }

    public HashSet<string> Paused { get; } = [];

    public List<string> Effects { get; } = [];

    public IEnumerable<string> Facts =>
        [
            .. Effects.CountBy(effect => effect).Select(one => $"{one.Key} x{one.Value}"),
            .. _workflows
                .Where(one => IsKept(one.Value.EndedAt))
                .Select(one => $"{one.Key} {one.Value.State}"),
            .. _jobs
                .Where(one => IsKept(one.Value.EndedAt))
                .Select(one => $"{one.Key} {one.Value.State}"),
            .. _timers.Where(one => one.Value.Next is not null).Select(one => $"{one.Key} is set"),
        ];

    public ModelRun? Find(string id) =>
        _workflows.TryGetValue(id, out var run) && IsKept(run.EndedAt) ? run : null;

    public bool IsBusy(string timer) =>
        _timers.GetValueOrDefault(timer)
            is { Event: { EndedAt: null } }
                or { Run: { EndedAt: null } };

    /// <summary>Applies an operation. Returns the result of its method, or null if there is none.</summary>
    public bool? Apply(Operation operation, string label)
    {
        var (verb, target, number, isFromFunction) = operation;
        var run = Find(target);
        switch (verb)
        {
            case Verb.Start or Verb.Restart when run is null:
            case Verb.Restart when run.EndedAt is not null:
                _workflows[target] = Start("order", label, number);
                break;
            case Verb.Restart when run.HasCancellation:
                var due = Now + number;
                run.Restart ??= () => _workflows[target] = Start("order", label, due - Now);
                break;
            case Verb.Signal or Verb.WinRace or Verb.Cancel or Verb.Terminate:
                var isOpen = run is { EndedAt: null };
                run?.Receive(verb);
                return isFromFunction ? null : isOpen;
            case Verb.Enqueue:
                _jobs[target] = Send(
                    "job",
                    target,
                    isDone => Send("clean", isDone ? "then" : "alert")
                );
                _jobs[target].Due += number;
                break;
            case Verb.CancelJob when _jobs[target].EndedAt is null:
                End(_jobs[target], "Cancelled");
                return true;
            case Verb.CancelJob:
                return false;
            case Verb.SetTimer
                when target == "once" || _timers.GetValueOrDefault(target)?.Hours != number:
                _timers[target] = new(number) { Next = Now + number, Run = Delete(target)?.Run };
                break;
            case Verb.DeleteTimer:
                _timers[target] = new(0) { Run = Delete(target)?.Run };
                break;
            case Verb.Pause:
                _ = number > 0 ? Paused.Add(target) : Paused.Remove(target);
                break;
            case Verb.Limit:
                _isLimited = number > 0;
                break;
            case Verb.Break:
                _isBroken = number > 0;
                break;
            case Verb.Hold:
                IsHeld = number > 0;
                break;
            case Verb.Wait:
                Now += number;
                break;
        }

        return null;
    }

    /// <summary>Does all work that can run now.</summary>
    public void Settle()
    {
        while (
            _runs.Exists(run => run.TryContinue())
            || _queue.Exists(TryRun)
            || _timers.Keys.Any(TryFire)
        ) { }
    }

    public ModelRun Start(string function, string label, int delay = 0, Action<bool>? reply = null)
    {
        _runs.Add(new(this, function, label, Now + delay, reply));
        return _runs[^1];
    }

    public Work Send(string function, string effects, Action<bool>? reply = null)
    {
        _queue.Add(new(function, effects, reply) { Due = Now });
        return _queue[^1];
    }

    /// <summary>Removes work that waits. Work that is running finishes without a retry.</summary>
    public void Withdraw(Work? work)
    {
        if (work is { State: "Running" })
        {
            work.Retries = 0;
        }
        else if (work is { EndedAt: null })
        {
            End(work, "Cancelled");
            work.Reply?.Invoke(false);
        }
    }

    private bool IsKept(int? endedAt) => !(endedAt + RetentionHours <= Now);

    private void End(Work work, string state) => (work.State, work.EndedAt) = (state, Now);

    private Schedule? Delete(string name)
    {
        _timers.Remove(name, out var timer);
        Withdraw(timer?.Event);
        return timer;
    }

    private bool TryRun(Work work)
    {
        var usesServer = work.Function != "clean";
        if (
            work.State is "Waiting" or "Retrying"
            && work.Due <= Now
            && !Paused.Contains(work.Function)
            && !(usesServer && _isLimited)
        )
        {
            work.State = "Running";
        }

        if (work.State != "Running" || (usesServer && IsHeld))
        {
            return false;
        }

        var isDone = !(usesServer && _isBroken);
        if (!isDone && work.Retries-- > 0)
        {
            (work.State, work.Due) = ("Retrying", Now + 1);
            return true;
        }

        End(work, isDone ? "Succeeded" : "Failed");
        Effects.AddRange(isDone ? work.Effects.Split(' ') : []);
        work.Reply?.Invoke(isDone);
        return true;
    }

    private bool TryFire(string name)
    {
        var (timer, function) = (_timers[name], name == "nightly" ? "batch" : "tick");
        if (!(timer.Next <= Now) || IsBusy(name) || Paused.Contains(function))
        {
            return false;
        }

        // Only the last missed occurrence runs.
        timer.Next = name == "once" ? null : Now + timer.Hours - ((Now - timer.Next) % timer.Hours);
        timer.Run = function == "batch" ? Start(function, name) : null;
        timer.Event = function == "tick" ? Send(function, name) : null;
        return true;
    }

    /// <summary>A job, a call or the event of a timer.</summary>
    public sealed record Work(string Function, string Effects, Action<bool>? Reply)
    {
        public string State { get; set; } = "Waiting";

        public int Due { get; set; }

        public int Retries { get; set; } = 2;

        public int? EndedAt { get; set; }
    }

    private sealed record Schedule(int Hours)
    {
        public int? Next { get; set; }

        public Work? Event { get; set; }

        public ModelRun? Run { get; set; }
    }
}
