using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Async;

/// <summary>The caller's side of a task.</summary>
internal interface ITaskCaller
{
    /// <summary>Returns the arguments as a tuple, which is valid until the next value is lifted.</summary>
    WitValue Start();

    /// <summary>Whether the result must stay valid after <see cref="Return"/>.</summary>
    bool KeepsResult => false;

    void Return(in WitValue result);

    /// <summary>Confirms a cancellation that the caller has requested.</summary>
    void OnCancelled();
}

/// <summary>A call that a guest has made to the host or to another part.</summary>
internal sealed class Subtask : Waitable, ITaskCaller
{
    /// <summary>Number of core values above which an asynchronous call passes a pointer.</summary>
    internal const int AsyncFlatMax = 4;

    private readonly PartValues _values;
    private readonly WitSignature _signature;
    private readonly RawValue[] _slots;
    private readonly bool _isAsync;
    private List<ResourceHandle>? _lent;
    private State _state;
    private long _result;
    private bool _isCancelling;
    private bool _isDelivered;

    internal Subtask(
        Part part,
        PartOptions options,
        WitSignature signature,
        ReadOnlySpan<RawValue> slots
    )
    {
        _values = new(part, options) { Lender = this };
        _signature = signature;
        _slots = slots.ToArray();
        _isAsync = options.IsAsync;
        if (IsResultStored)
        {
            _values.Check(ResultAddress, signature.Result!, count: 1);
        }
    }

    private enum State
    {
        Starting,
        Started,
        Returned,
        CancelledBeforeStarted,
        CancelledBeforeReturned,
    }

    /// <summary>Asks the callee to end early.</summary>
    internal Action? Cancel { get; set; }

    internal bool IsResolved => _state >= State.Returned;

    private bool IsResultStored => _signature.Result?.Flat.Length > (_isAsync ? 0 : 1);

    private uint ResultAddress => (uint)_slots[^1].I32;

    public WitValue Start()
    {
        Advance(State.Started);
        return _values.Lift(
            _signature.Parameters,
            _slots,
            _isAsync ? AsyncFlatMax : WitType.FlatMax
        );
    }

    public void Return(in WitValue result)
    {
        if (IsResultStored)
        {
            _values.Lowerer.Store(_signature.Result!, result, ResultAddress);
        }
        else if (_signature.Result is { } type)
        {
            var slot = default(RawValue);
            _values.Lowerer.Lower(type, result, new(ref slot));
            _result = slot.I64;
        }

        Advance(State.Returned);
    }

    public void OnCancelled() =>
        Advance(
            _state == State.Starting ? State.CancelledBeforeStarted : State.CancelledBeforeReturned
        );

    internal void Lend(ResourceHandle handle)
    {
        if (++_values.Part.Run.Lends > HandleTable.HandlesMax)
        {
            throw new AbiException(
                $"unfinished calls borrow more than {HandleTable.HandlesMax} handles"
            );
        }

        handle.Lends++;
        (_lent ??= []).Add(handle);
    }

    /// <summary>Returns the import's result, after the callee has run as far as it can.</summary>
    internal Outcome Conclude()
    {
        if (IsResolved)
        {
            return Finish();
        }

        if (!_isAsync)
        {
            return new Suspension(() => IsResolved, _ => Finish());
        }

        return (uint)_state | (_values.Part.Add(this) << 4);
    }

    /// <summary>Implements <c>subtask.cancel</c>.</summary>
    internal Outcome RequestCancellation(bool isAsync)
    {
        CheckUse(isAsync);
        if (_isDelivered || _isCancelling)
        {
            throw new AbiException($"subtask {Handle} has ended, or is already being cancelled");
        }

        if (!IsResolved)
        {
            // The guest no longer needs the news that the callee has started.
            if (HasEvent)
            {
                TakeEvent();
            }

            _isCancelling = true;
            IsAwaited = true;
            Cancel!();
            IsAwaited = false;
        }

        return Await(isAsync);
    }

    internal void Drop()
    {
        if (!_isDelivered)
        {
            throw new AbiException($"subtask {Handle} has not reported its end");
        }

        Join(null);
    }

    protected override GuestEvent Deliver()
    {
        if (IsResolved)
        {
            Finish();
        }

        return new(EventCode.Subtask, Handle, (uint)_state);
    }

    private void Advance(State state)
    {
        _state = state;
        if (Handle != 0)
        {
            Signal();
        }
    }

    private long Finish()
    {
        _isDelivered = true;
        _lent?.ForEach(handle => handle.Lends--);
        _values.Part.Run.Lends -= _lent?.Count ?? 0;
        _lent = null;
        return _isAsync ? (long)State.Returned : _result;
    }
}
