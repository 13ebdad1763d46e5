using System.Reflection;
using System.Text;

namespace Waverless.Scripts.Engine;

/// <summary>Runs the work of .NET's thread pool and timers on the sandbox's only thread.</summary>
internal static class Scheduler
{
    private const long Never = long.MaxValue;

    /// <summary>Rounds of up to 30 ms after which busy tasks let the host deliver its replies.</summary>
    private const int RoundsMax = 2;

    private static readonly Type Timers = Mono.CoreType("System.Threading.TimerQueue");
    private static readonly Type Faults = Mono.CoreType(
        "System.Threading.Tasks.TaskExceptionHolder"
    );
    private static readonly FieldInfo FaultTask = Faults.GetField("m_task", Mono.Declared)!;
    private static readonly FieldInfo IsFaultObserved = Faults.GetField(
        "m_isHandled",
        Mono.Declared
    )!;
    private static readonly Func<bool> Dispatch = Find<Func<bool>>(
        Mono.CoreType("System.Threading.ThreadPoolWorkQueue"),
        "Dispatch"
    );
    private static readonly Func<long, long> FireTimers = Find<Func<long, long>>(
        Timers,
        "PumpTimerQueue"
    );
    private static readonly Func<long> GetDueTime = Find<Func<long>>(Timers, "ShortestDueTime");
    private static readonly List<(object Holder, Task Task)> Faulted = [];
    private static readonly List<Task> Started = [];

    private static bool _hasWork;
    private static int _rounds;
    private static long _dueTime = Never;
    private static long _alarmTime = Never;
    private static int _alarmId;

    public static bool HasWork => _hasWork;

    /// <summary>Whether a timer may still resume a method. An unused timeout alone does not count.</summary>
    public static bool HasDelayedWork =>
        _dueTime != Never && Timer.ActiveCount > 0 && Started.Exists(IsSuspended);

    public static void Install()
    {
        Redirects.Replace(typeof(ThreadPool), "RequestWorkerThread", OnWorkQueued);
        Redirects.Replace(Timers, "ReplaceNextTimer", OnTimerChanged);
        Redirects.Replace(Faults, ConstructorInfo.ConstructorName, OnFault);

        // For a debugger, .NET reports each task that does not complete at once.
        Redirects.Replace(typeof(Task), "AddToActiveTasks", OnTaskStarted);
        typeof(Task).GetField("s_asyncDebuggingEnabled", Mono.Declared)!.SetValue(null, true);
    }

    /// <summary>Runs due timers or queued work. Returns false if the step should end.</summary>
    public static bool RunNext()
    {
        if (++_rounds > RoundsMax && Host.PendingCount > 0 && ThreadPool.PendingWorkItemCount > 0)
        {
            return false;
        }

        var hasRun = _hasWork;
        if (_hasWork)
        {
            _hasWork = false;
            Dispatch();
        }

        if (_dueTime != Never && Environment.TickCount64 is var now && now >= _dueTime)
        {
            FireTimers(now);
            (_dueTime, hasRun) = (GetDueTime(), true);
        }

        return hasRun;
    }

    /// <summary>Ends a step, and asks the host for another one at the time of the next timer.</summary>
    public static void SetAlarm(bool isNeeded)
    {
        _rounds = 0;
        var time =
            !isNeeded ? Never
            : _hasWork ? 0
            : _dueTime;
        if (time == _alarmTime)
        {
            return;
        }

        if (_alarmTime != Never)
        {
            Host.Cancel(_alarmId);
        }

        _alarmTime = time;
        if (time != Never)
        {
            var delay = Math.Max(0, time - Environment.TickCount64);
            _alarmId = Host.Begin("sleep", Encoding.UTF8.GetBytes($"{{\"ms\":{delay}}}"), default);
        }
    }

    public static void OnReply(int id)
    {
        if (id == _alarmId)
        {
            _alarmTime = Never;
        }
    }

    /// <summary>
    /// Returns the exception of a failed task that no code has observed. Null if there is none.
    /// </summary>
    public static Exception? FindUnobserved()
    {
        Faulted.RemoveAll(IsSettled);
        return Faulted.Count == 0 ? null : Faulted[0].Task.Exception?.InnerException;
    }

    /// <summary>Removes the tasks of the warm-up, whose timers must have ended.</summary>
    public static void Reset()
    {
        while (RunNext() || _dueTime != Never) { }
        SetAlarm(isNeeded: false);
        Faulted.Clear();
        Started.Clear();
    }

    private static T Find<T>(Type type, string name)
        where T : Delegate => type.GetMethod(name, Mono.Declared)!.CreateDelegate<T>();

    private static bool IsSuspended(Task task) =>
        !task.IsCompleted
        && task.GetType().Name is var name
        && (
            name.StartsWith("AsyncStateMachineBox", StringComparison.Ordinal)
            || name.StartsWith("Continuation", StringComparison.Ordinal)
        );

    private static bool IsSettled((object Holder, Task Task) fault) =>
        fault.Task.IsCanceled || (bool)IsFaultObserved.GetValue(fault.Holder)!;

    private static void OnWorkQueued() => _hasWork = true;

    private static void OnTimerChanged(long dueTime, long now) => _dueTime = dueTime;

    private static void OnFault(object holder, Task task)
    {
        FaultTask.SetValue(holder, task);
        Add(Faulted, (holder, task), IsSettled);
    }

    private static bool OnTaskStarted(Task task)
    {
        Add(Started, task, static task => task.IsCompleted);
        return true;
    }

    /// <summary>Adds an item, and removes obsolete items before the list grows.</summary>
    private static void Add<T>(List<T> list, T item, Predicate<T> isObsolete)
    {
        if (list.Count == list.Capacity)
        {
            list.RemoveAll(isObsolete);
            list.EnsureCapacity(list.Count * 2);
        }

        list.Add(item);
    }
}
