using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace Waverless.Wasm.Components.Async;

/// <summary>Marks an awaiter whose continuation the event loop runs.</summary>
internal interface ILoopAwaiter : ICriticalNotifyCompletion;

/// <summary>The result of host code that runs in the <see cref="EventLoop"/> of an invocation.</summary>
/// <remarks>
/// An <c>async</c> method with this result continues in the loop after every <c>await</c>, so it never runs
/// at the same time as the guest. A synchronization context cannot do that: it would also capture the node's
/// own methods, for which a guest can block. The task has at most one awaiter. Without an awaiter, an
/// exception ends the invocation. A method that is waiting at the end of the invocation never continues.
/// </remarks>
[AsyncMethodBuilder(typeof(HostTaskBuilder<>))]
internal sealed class HostTask<T> : ILoopAwaiter
{
    private T? _result;
    private ExceptionDispatchInfo? _failure;
    private Action? _continuation;
    private EventLoop? _loop;
    private bool _isObserved;

    public bool IsCompleted { get; private set; }

    /// <summary>Continues the method that returns this task. Null before its first wait.</summary>
    internal Action? Resume { get; set; }

    public static implicit operator HostTask<T>(T result)
    {
        var task = new HostTask<T>();
        task.SetResult(result);
        return task;
    }

    public HostTask<T> GetAwaiter() => this;

    public T GetResult()
    {
        _isObserved = true;
        _failure?.Throw();
        return _result!;
    }

    public void OnCompleted(Action continuation)
    {
        _continuation = continuation;
        _loop = EventLoop.Current;
    }

    public void UnsafeOnCompleted(Action continuation) => OnCompleted(continuation);

    internal void SetResult(T result)
    {
        _result = result;
        IsCompleted = true;
        _loop?.Post(_continuation!);
    }

    internal void SetException(Exception failure)
    {
        _failure = ExceptionDispatchInfo.Capture(failure);
        SetResult(default!);
        if (_continuation is null)
        {
            EventLoop.Current.Post(ThrowUnlessObserved);
        }
    }

    private void ThrowUnlessObserved()
    {
        if (!_isObserved)
        {
            _failure!.Throw();
        }
    }
}

/// <summary>Builds the <c>async</c> methods that return a <see cref="HostTask{T}"/>.</summary>
[SuppressMessage("Performance", "CA1822", Justification = "The compiler calls instance methods.")]
internal readonly struct HostTaskBuilder<T>(HostTask<T> task)
{
    public HostTask<T> Task => task;

    public static HostTaskBuilder<T> Create() => new(new());

    public void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => machine.MoveNext();

    public void SetStateMachine(IAsyncStateMachine stateMachine) => _ = stateMachine;

    public void SetResult(T result) => task.SetResult(result);

    public void SetException(Exception failure) => task.SetException(failure);

    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine =>
        awaiter.OnCompleted(ContinuationOf(ref machine, awaiter is ILoopAwaiter));

    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(
        ref TAwaiter awaiter,
        ref TMachine machine
    )
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine =>
        awaiter.UnsafeOnCompleted(ContinuationOf(ref machine, awaiter is ILoopAwaiter));

    private Action ContinuationOf<TMachine>(ref TMachine machine, bool isInLoop)
        where TMachine : IAsyncStateMachine
    {
        var resume = task.Resume ??= new Box<TMachine>(machine).MoveNext;
        return isInLoop ? resume : EventLoop.Current.Expect(resume);
    }

    /// <summary>A delegate for the interface's method would need a slow lookup.</summary>
    private sealed class Box<TMachine>(TMachine machine)
        where TMachine : IAsyncStateMachine
    {
        [SuppressMessage("Style", "IDE0044", Justification = "MoveNext changes the struct.")]
        private TMachine _machine = machine;

        internal void MoveNext() => _machine.MoveNext();
    }
}
