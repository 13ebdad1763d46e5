using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

#pragma warning disable RS0030 // Work that does not belong to a workflow is returned to the thread pool.

namespace Waverless.Workflows;

/// <summary>
/// Receives the work that the current thread queues locally for the thread pool, such as the code after
/// <c>ConfigureAwait(false)</c>. Other threads cannot take that work.
/// </summary>
/// <remarks>.NET has no public means for this. ADR 21 explains the use of its private members.</remarks>
internal sealed class PoolDiversion : IDisposable
{
    private const string Library = ", System.Private.CoreLib";
    private const string Pool = "System.Threading.ThreadPoolWorkQueue";
    private const string Locals = Pool + "ThreadLocals" + Library;
    private const string LocalQueue = Pool + "+WorkStealingQueue" + Library;
    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;
    private const string PooledMethod =
        "System.Runtime.CompilerServices.PoolingAsyncValueTaskMethodBuilder`1.StateMachineBox";

    private static readonly FieldInfo? ThreadLocals = Type.GetType(Locals)
        ?.GetField("threadLocals");
    private static readonly FieldInfo? AwaiterAction = Type.GetType(
            "System.Threading.Tasks.AwaitTaskContinuation" + Library
        )
        ?.GetField("m_action", Hidden);
    private static readonly FieldInfo? WrappedAction = Type.GetType(
            "System.Runtime.CompilerServices.AsyncMethodBuilderCore+ContinuationWrapper" + Library
        )
        ?.GetField("_continuation", Hidden);
    private static readonly Type? Combinator = Type.GetType(
        "System.Threading.Tasks.CompletionActionInvoker" + Library
    );
    private static readonly Lazy<bool> IsSupported = new(Probe);

    [ThreadStatic]
    private static PoolDiversion? t_idle;

    private readonly object _locals;
    private readonly object _queue;
    private object? _outer;
    private PoolDiversion? _enclosing;

    private PoolDiversion()
    {
        var pool = typeof(ThreadPool).GetField(
            "s_workQueue",
            BindingFlags.Static | BindingFlags.NonPublic
        );
        _locals = NewLocals(pool!.GetValue(null)!);
        _queue = Type.GetType(Locals)!.GetField("workStealingQueue")!.GetValue(_locals)!;
        Unregister(null, _queue);
    }

    /// <summary>The diversion of the current thread. Null if there is none.</summary>
    [field: ThreadStatic]
    public static PoolDiversion? Current { get; private set; }

    /// <summary>Diverts work until <see cref="Dispose"/>. Null if the runtime lacks a member.</summary>
    public static PoolDiversion? Begin() => IsSupported.Value ? Enter() : null;

    private static PoolDiversion Enter()
    {
        var diversion = t_idle ?? new();
        (t_idle, diversion._outer) = (null, ThreadLocals!.GetValue(null));
        ThreadLocals.SetValue(null, diversion._locals);
        diversion._enclosing = Current;
        return Current = diversion;
    }

    public void Dispose()
    {
        ThreadLocals!.SetValue(null, _outer);
        (t_idle, Current) = (this, _enclosing);
        while (Take() is { } item)
        {
            Release(item);
        }
    }

    public void Return(object item) => LocalPush(_queue, item);

    /// <summary>Removes the oldest work item. Null if there is none.</summary>
    public object? Take()
    {
        var isContended = false;
        return TrySteal(_queue, ref isContended);
    }

    /// <summary>Returns the context of the asynchronous method that an item resumes, or null.</summary>
    [DynamicDependency("Context", PooledMethod, "System.Private.CoreLib")]
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "The dependency keeps the field."
    )]
    public static ExecutionContext? ContextOf(object item)
    {
        var method = MethodOf(item);
        var state = method is Task task
            ? StateOf(task)
            : method?.GetType().GetField("Context")?.GetValue(method);
        return state as ExecutionContext;
    }

    /// <summary>Returns the method or task that a continuation resumes.</summary>
    /// <remarks>With a debugger or task tracing, the method is wrapped.</remarks>
    public static object? MethodOf(object? item) =>
        Unwrap((item as Action)?.Target ?? Unwrap(item, AwaiterAction), WrappedAction);

    /// <summary>Returns whether an item only completes a task such as that of <c>WhenAll</c>.</summary>
    public static bool IsCombinator(object item) => item.GetType() == Combinator;

    /// <summary>Runs a work item on the current thread.</summary>
    public static void Run(object? item)
    {
        if (item is Task task)
        {
            ExecuteFromThreadPool(task, null);
        }
        else
        {
            ((IThreadPoolWorkItem)item!).Execute();
        }
    }

    /// <summary>Passes a work item on to the thread pool.</summary>
    public static void Release(object item) =>
        ThreadPool.UnsafeQueueUserWorkItem(Run, item, preferLocal: false);

    private static object? Unwrap(object? item, FieldInfo? action) =>
        action?.DeclaringType!.IsInstanceOfType(item) == true
            ? (action.GetValue(item) as Delegate)?.Target
            : item;

    private static bool Probe()
    {
        try
        {
            var task = new Task(static () => { });
            Run(task);
            var diversion = t_idle = new();
            diversion.Return(task);
            _ = (diversion.Take(), ContextOf(task));
            Enter().Dispose();
            return true;
        }
        catch (Exception missing) when (missing is not OutOfMemoryException)
        {
            return false;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    [return: UnsafeAccessorType(Locals)]
    private static extern object NewLocals([UnsafeAccessorType(Pool + Library)] object pool);

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod, Name = "Remove")]
    private static extern void Unregister(
        [UnsafeAccessorType(Pool + "+WorkStealingQueueList" + Library)] object? type,
        [UnsafeAccessorType(LocalQueue)] object queue
    );

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern object? TrySteal(
        [UnsafeAccessorType(LocalQueue)] object queue,
        ref bool isContended
    );

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void LocalPush(
        [UnsafeAccessorType(LocalQueue)] object queue,
        object item
    );

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_stateObject")]
    private static extern ref object? StateOf(Task task);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void ExecuteFromThreadPool(Task task, Thread? thread);
}
