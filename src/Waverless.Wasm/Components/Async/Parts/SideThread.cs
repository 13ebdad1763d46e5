using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Async;

/// <summary>A second stack for a part, so that the part can block while its caller continues.</summary>
/// <remarks>
/// The thread runs only the guest's code. It passes each import to the invocation's thread, and the two
/// never run at the same time.
/// </remarks>
internal sealed unsafe class SideThread : IDisposable
{
    private const int HostStackBytes = 1 << 20;

    [ThreadStatic]
    private static SideThread? t_current;

    private readonly SemaphoreSlim _commanded = new(0);
    private readonly SemaphoreSlim _answered = new(0);
    private readonly ComponentRun _run;
    private readonly nint _context;
    private readonly Thread _thread;
    private object? _message;
    private Request? _suspended;
    private int _depth;

    internal SideThread(ComponentRun run, nint context)
    {
        _run = run;
        _context = context;
        _thread = new Thread(Run, run.Guest.App.StackBytesMax + HostStackBytes)
        {
            IsBackground = true,
            Name = "waverless-guest-part",
        };
        _thread.UnsafeStart();
    }

    /// <summary>Null on other threads.</summary>
    internal static SideThread? Current => t_current;

    internal bool IsIdle => _depth == 0;

    /// <summary>Makes the functions that are still on the stack trap, and ends the thread.</summary>
    public void Dispose()
    {
        for (; _depth > 0; _depth--)
        {
            Send(new Reply(IsTrap: true));
        }

        _message = new Reply(IsTrap: false);
        _commanded.Release();
        _thread.Join();
        _commanded.Dispose();
        _answered.Dispose();
    }

    internal Outcome Call(FunctionHandle function, ReadOnlySpan<RawValue> slots)
    {
        _depth++;
        return Drive(new Command(function, slots.ToArray()));
    }

    internal Outcome Continue(long result) =>
        _depth == 1
            ? Drive(_suspended!.Answer(result))
            : throw new AbiException("a part was entered again");

    /// <summary>Passes an import to the invocation's thread. Returns false if the guest must trap.</summary>
    /// <param name="import">Null at the end of a time slice.</param>
    /// <param name="slots">The arguments, which also receive the result.</param>
    /// <param name="count">Number of slots.</param>
    internal bool Forward(PartImport? import, RawValue* slots, int count)
    {
        Answer(new Request(import, (nint)slots, count));
        return Serve();
    }

    /// <summary>Replaces <see cref="HostEntry.OnEpoch"/> in a store that can have a side thread.</summary>
    [UnmanagedCallersOnly]
    [SuppressMessage("Design", "CA1031", Justification = "Exceptions must not reach native code.")]
    internal static nint OnEpoch(nint context, nint state, ulong* ticksUntilNext, byte* kind)
    {
        var guest = GuestContext.From(state);
        try
        {
            *ticksUntilNext = 1;
            if (t_current is { } side)
            {
                return side.Forward(null, null, 0) ? 0 : HostEntry.NewError();
            }

            HostEntry.EndSlice(guest);
            return 0;
        }
        catch (Exception e)
        {
            HostEntry.RecordFailure(guest, e);
            return HostEntry.NewError();
        }
    }

    private Outcome Drive(object message)
    {
        while (Send(message) is Request request)
        {
            var outcome = default(Outcome);
            if (request.Import is null)
            {
                HostEntry.EndSlice(_run.Guest);
            }
            else
            {
                outcome = _run.Serve(request.Import, request.Slots);
            }

            if (outcome.Suspension is not null)
            {
                _suspended = request;
                return _depth == 1 ? outcome : throw new AbiException("a part was entered again");
            }

            message = request.Answer(outcome.Value);
        }

        _depth--;
        var (result, failure) = (Returned)_message!;
        return failure is null ? result : throw new NativeWasmException(failure.Value);
    }

    private object Send(object message)
    {
        _message = message;
        _commanded.Release();
        _answered.Wait();
        return _message;
    }

    private void Answer(object message)
    {
        _message = message;
        _answered.Release();
    }

    private void Run()
    {
        t_current = this;
        Serve();
    }

    /// <summary>Runs functions until a reply arrives. Returns false if the reply is a trap.</summary>
    private bool Serve()
    {
        for (_commanded.Wait(); _message is Command(var function, var slots); _commanded.Wait())
        {
            var failure = CoreStore.Invoke(_context, function, slots);
            Answer(new Returned(slots[0].I64, failure));
        }

        return _message is Reply { IsTrap: false };
    }

    private sealed record Command(FunctionHandle Function, RawValue[] Slots);

    private sealed record Returned(long Result, NativeFailure? Failure);

    private sealed record Reply(bool IsTrap);

    private sealed record Request(PartImport? Import, nint Address, int Count)
    {
        internal Span<RawValue> Slots => new((void*)Address, Count);

        internal Reply Answer(long result)
        {
            PartImport.SetResult(Slots, result);
            return new(IsTrap: false);
        }
    }
}
