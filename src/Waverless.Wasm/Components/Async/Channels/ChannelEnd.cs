using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Async;

/// <summary>The readable or writable end of a stream or future, in the hands of a guest.</summary>
internal sealed class ChannelEnd : Waitable, IChannelWatcher, IDisposable
{
    private const uint LengthMax = (1 << 28) - 1;

    private readonly Channel _channel;
    private readonly WitType _type;
    private readonly bool _isWritable;
    private GuestBuffer? _copying;
    private bool _isCancelling;
    private bool _isDone;

    internal ChannelEnd(Channel channel, WitType type, bool isWritable)
    {
        _channel = channel;
        _type = type;
        _isWritable = isWritable;
        channel.Watch(this, isWritable);
    }

    /// <summary>How a read or write has ended, numbered as in the canonical ABI.</summary>
    private enum Result : uint
    {
        Completed,
        Dropped,
        Cancelled,
    }

    private bool IsFuture => _type.Kind == WitKind.Future;

    private string Name => $"{(IsFuture ? "future" : "stream")} {Handle}";

    internal bool Is(WitType expected, bool isWriter) =>
        _type == expected && _isWritable == isWriter;

    public void Dispose() => _channel.Dispose();

    /// <summary>An end also learns of a drop while it neither reads nor writes.</summary>
    public void OnDropped()
    {
        if (!_isDone)
        {
            Signal();
        }
    }

    /// <summary>Implements the built-ins that read and write.</summary>
    internal Outcome Copy(PartValues values, uint address, uint length, bool isAsync)
    {
        CheckIdle();
        CheckUse(isAsync);
        if (length > LengthMax)
        {
            throw new AbiException($"a buffer has {length} values; expected at most {LengthMax}");
        }

        if (_type.Items[0] is { } element)
        {
            values.Check(address, element, length);
        }

        _copying = new GuestBuffer(this, _type, values, address, (int)length, _isWritable);
        _channel.Copy(_copying);
        values.Part.Run.Loop.RunHost();
        return Await(isAsync);
    }

    /// <summary>Implements the built-ins that cancel a read or write. They never have to wait.</summary>
    internal Outcome Cancel(bool isAsync)
    {
        // To wake its tasks, wit-bindgen 0.58 uses a stream without values, and cancels it within a set.
        CheckUse(isAsync || _type is { Kind: WitKind.Stream, Items: [null] });
        if (_copying is null)
        {
            throw new AbiException($"{Name} has no read or write to cancel");
        }

        _isCancelling = true;
        Signal();
        return Await(isAsync);
    }

    internal void Drop()
    {
        if (_copying is not null)
        {
            throw Busy();
        }

        if (IsFuture && _isWritable && !_isDone)
        {
            throw new AbiException($"{Name} must get its value before its writable end is dropped");
        }

        Join(null);
        Dispose();
    }

    /// <summary>Gives up an end that the guest passes on or forwards.</summary>
    internal Channel Release()
    {
        CheckIdle();
        if (Set is not null)
        {
            throw new AbiException($"{Name} is passed on while it is in a waitable set");
        }

        _channel.Watch(null, _isWritable);
        return _channel;
    }

    protected override GuestEvent Deliver()
    {
        var count = (uint)(_copying?.Progress ?? 0);
        var hasValue = IsFuture && count > 0;
        var result =
            hasValue ? Result.Completed
            : _channel.IsDropped ? Result.Dropped
            : _isCancelling ? Result.Cancelled
            : Result.Completed;
        _channel.Withdraw(_copying);
        _copying = null;
        _isCancelling = false;
        _isDone = hasValue || result == Result.Dropped;
        var read = IsFuture ? EventCode.FutureRead : EventCode.StreamRead;
        return new(
            _isWritable ? read + 1 : read,
            Handle,
            (uint)result | (IsFuture ? 0 : count << 4)
        );
    }

    private void CheckIdle()
    {
        if (_copying is not null || _isDone)
        {
            throw _isDone ? new AbiException($"{Name} has ended, and can only be dropped") : Busy();
        }
    }

    private AbiException Busy() => new($"{Name} is busy with a read or write");

    private sealed class GuestBuffer(
        ChannelEnd end,
        WitType type,
        PartValues values,
        uint start,
        int length,
        bool isSource
    ) : CopyBuffer(length, isSource)
    {
        private const int CopyBytes = 64 << 10;

        internal override Part Part => values.Part;

        internal override bool IsPlain =>
            Element is null or { Kind: > WitKind.Bool and < WitKind.Char };

        // Values other than bytes are expanded on their way.
        internal override int CopyMax =>
            type.IsBytes || Element is null
                ? ValueArena.BytesMax
                : Math.Max(1, CopyBytes / Element.Size);

        private WitType? Element => type.Items[0];

        private uint Address => start + (uint)((long)Progress * Element!.Size);

        internal override WitValue Take(int count, bool isLasting) =>
            Element is null
                ? default
                : new PartValues(Part, values.Options, isLasting).LiftList(
                    type,
                    Address,
                    (uint)count
                );

        internal override void Put(in WitValue items)
        {
            if (type.IsBytes)
            {
                var bytes = items.Span;
                bytes.CopyTo(values.Memory.Slice(Address, (uint)bytes.Length));
                return;
            }

            var lowerer = values.Lowerer;
            for (var index = 0; index < items.Items.Length; index++)
            {
                lowerer.Store(Element!, items[index], Address + (uint)(index * Element!.Size));
            }
        }

        internal override bool OnCopied()
        {
            End();
            return !end.IsFuture;
        }

        internal override void End() => end.Signal();
    }
}
