using System.Diagnostics.CodeAnalysis;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Wasm.Components;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Loading;

/// <summary>Runs an invocation of an asynchronous component in steps, with no thread between them.</summary>
internal sealed class SteppedInvocation(
    GuestContext guest,
    FunctionBinding function,
    SteppedModule module
) : IThreadWork
{
    private readonly ComponentRun _run = ComponentRun.Begin(guest);
    private readonly INodeHost? _node = guest.Host as INodeHost;
    private readonly ThreadShare _share = guest.Call.ThreadShare;
    private readonly ExecutionContext? _context = ExecutionContext.Capture();

    // Blocked callers can hold all threads, so their callees must not need another one.
    private readonly bool _keepsThread =
        guest.Host is INodeHost { IsAwaitedHere: true } && guest.App.Traits.HasStackRoom!();
    private readonly TimeProvider _time = guest.App.Time;

    // Receives the duration of a queued step.
    private TaskCompletionSource<long>? _stepped;
    private HostTask<InvocationResult?>? _entry;
    private InvocationResult? _result;
    private Task _operations = Task.CompletedTask;

    // Completes when the response needs a step. Null if it needs none.
    private Task? _response;

    // Null before the instance is created.
    private bool? _isPooled;
    private bool _isClosed;

    public ThreadShare Share => _share;

    /// <summary>Runs the invocation, and resets its context.</summary>
    /// <param name="admit">Waits for room for an instance with the given memory limit.</param>
    internal async ValueTask<InvocationResult> RunAsync(
        Func<GuestContext, long, ValueTask<bool>> admit
    )
    {
        try
        {
            guest.ThrowIfInterrupted();
            await WaitAsync(admit(guest, function.MemoryBytesMax));
            await StepAsync();
            while (_result is null)
            {
                _node?.BeginWait();
                await WaitAsync(_run.Loop.WaitAsync(_response));
                await StepAsync();
            }
        }
        catch (Exception e) when (e is GuestFaultException or InvocationRefusedException)
        {
            _run.Fail(e);
            End(null);
        }
        finally
        {
            await _operations.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Close();
        }

        return _result!.Value;
    }

    [SuppressMessage(
        "Design",
        "CA1031",
        Justification = "The invocation's task reports the failure."
    )]
    public void Run()
    {
        try
        {
            var began = _stepped is null ? 0 : _time.GetTimestamp();
            if (_context is null)
            {
                Step();
            }
            else
            {
                ExecutionContext.Run(
                    _context,
                    static self => ((SteppedInvocation)self!).Step(),
                    this
                );
            }

            _stepped?.SetResult(_time.GetTimestamp() - began);
        }
        catch (Exception e) when (_stepped is not null)
        {
            _stepped.SetException(e);
        }
    }

    private ValueTask<bool> WaitAsync(ValueTask<bool> wait) =>
        _keepsThread ? new(guest.Host.Wait(wait)) : wait;

    private Task StepAsync()
    {
        if (_node is null || _keepsThread)
        {
            Step();
            return Task.CompletedTask;
        }

        if (_entry is null && guest.App.Traits.HasStackRoom!() && _node.TryRunInline(this))
        {
            return Task.CompletedTask;
        }

        return QueueAsync(_node, guest.Call);
    }

    private async Task QueueAsync(INodeHost node, Invocation call)
    {
        var queued = _time.GetTimestamp();
        _stepped = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!node.TryQueue(this))
        {
            throw new GuestFaultException(
                InvocationStatus.Overloaded,
                $"No thread is free for '{call.Address}'; try again later."
            );
        }

        var stepTicks = await _stepped.Task;
        call.QueuedTicks += _time.GetTimestamp() - queued - stepTicks;
    }

    /// <summary>Runs the guest until it has ended or must wait.</summary>
    [SuppressMessage("Design", "CA1031", Justification = "The failure becomes the result.")]
    private void Step()
    {
        var former = _run.Loop.Enter();
        module.Ticker.Enter(guest.Activity);
        try
        {
            guest.ThrowIfInterrupted();
            _run.Rearm();
            var entry = _entry ??= Start();
            if (entry.IsCompleted || RunUntil(() => entry.IsCompleted))
            {
                End(entry.GetResult());
            }
            else
            {
                _response = GuestResponse.BeforePark(guest, _run.Calls.IsWaitingForNode);
            }
        }
        catch (Exception e)
        {
            _run.Fail(e);
            End(null);
        }
        finally
        {
            guest.Activity.End();
            EventLoop.Exit(former);
        }

        // Closing can block, which a guest thread may do.
        if (_result is not null && _operations.IsCompleted)
        {
            Close();
        }
    }

    private bool RunUntil(Func<bool> hasEnded)
    {
        while (!_run.Loop.RunUntil(hasEnded))
        {
            // Guests that wait for this one can hold all threads, so it must not need another one.
            if (_node is not { HoldsOthersBack: true })
            {
                return false;
            }

            _run.Loop.BlockOnce();
        }

        return true;
    }

    private HostTask<InvocationResult?> Start()
    {
        var entry = module.Component.EntryFor(guest);
        if (entry < 0)
        {
            return LoadedComponent.NoEntry(guest);
        }

        _isPooled = module.Place();
        return _run.Start(
            module.Component,
            module.Get(_isPooled.Value),
            entry,
            function.MemoryBytesMax
        );
    }

    /// <param name="result">Null if the guest has trapped, exited or been stopped.</param>
    private void End(InvocationResult? result)
    {
        _operations = _run.Calls.CancelAllAsync();
        if (result is null && guest.ExitCode == 0)
        {
            var component = module.Component;
            var entry = component.Plan.Entries[component.EntryFor(guest)].Entry;
            result = (entry as AsyncEntry)?.OnExit(guest);
        }

        _result = result switch
        {
            null => InvocationOutcome.Of(guest, _run.Instance, function, _run.Trap),
            { IsCompleted: true } => result,
            _ => InvocationOutcome.Explain(guest, _run.Instance, function, result.Value),
        };
    }

    private void Close()
    {
        if (!_isClosed)
        {
            _isClosed = true;
            _run.CloseStores();
            if (_isPooled is { } isPooled)
            {
                module.Remove(isPooled);
            }

            guest.InstanceMemory.Release();
            guest.End();
        }
    }
}
