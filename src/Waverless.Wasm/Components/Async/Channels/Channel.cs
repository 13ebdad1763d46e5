using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Async;

internal interface IChannelWatcher
{
    void OnDropped();
}

/// <summary>A stream or future. It has no buffer: a write and a read wait for each other.</summary>
/// <remarks>
/// As a <see cref="WitValue"/>, the channel is its readable end. Disposing it drops an end, after which the
/// other end's operations report that. The host's methods allow one reader and one writer.
/// </remarks>
internal sealed class Channel : IDisposable
{
    private Link _link;
    private HostTask<int>? _demand;
    private TaskCompletionSource? _dropped;
    private IChannelWatcher? _reader;
    private IChannelWatcher? _writer;

    internal Channel() => _link = new() { Writer = this, Reader = this };

    internal bool IsDropped => _link.IsDropped;

    /// <summary>Completes when an end has been dropped.</summary>
    internal Task Dropped => IsDropped ? Task.CompletedTask : (_dropped ??= new()).Task;

    /// <summary>Number of values for which a read is waiting. Null if no read can take a write.</summary>
    internal int? Demand => _link.Open is { IsSource: false } read ? read.Remaining : null;

    /// <summary>Connects the writer of one channel with the reader of another.</summary>
    internal static void Forward(Channel source, Channel target)
    {
        var (from, to) = (source._link, target._link);
        if (from == to || from.IsDropped || to.IsDropped)
        {
            source.Dispose();
            target.Dispose();
            return;
        }

        from.Writer._link = to;
        to.Writer = from.Writer;

        // As in the specification, the larger buffer is the one that was there first.
        var (write, read) = (from.Open, to.Open);
        var (first, second) = read?.Remaining < write?.Remaining ? (write, read) : (read, write);
        to.Waiting = first;
        if (second is not null)
        {
            target.Copy(second);
        }

        if (target.Demand is not null)
        {
            target.OnDemand();
        }
    }

    public void Dispose()
    {
        _link.IsDropped = true;
        EndWaiting();
        OnDemand();
        _link.Writer._writer?.OnDropped();
        _link.Reader._reader?.OnDropped();
        _link.Writer._dropped?.TrySetResult();
        _link.Reader._dropped?.TrySetResult();
    }

    /// <summary>Sets the guest's end that learns of a drop. Null if no guest has the end.</summary>
    internal void Watch(IChannelWatcher? end, bool isWriter)
    {
        (isWriter ? ref _writer : ref _reader) = end;
        if (IsDropped)
        {
            end?.OnDropped();
        }
    }

    /// <summary>Waits for a read or a drop. Returns <see cref="Demand"/>, or 0.</summary>
    internal HostTask<int> WhenDemanded() =>
        IsDropped || Demand is not null ? Demand ?? 0 : _demand = new();

    /// <summary>Writes all bytes. Returns false if the reader is dropped first.</summary>
    internal HostTask<bool> WriteAsync(ReadOnlyMemory<byte> bytes) =>
        WriteAsync(new HostBuffer(bytes.Length, isSource: true) { Bytes = bytes });

    /// <summary>Writes all values, and releases those that the reader does not take.</summary>
    internal HostTask<bool> WriteAsync(params WitValue[] items) =>
        WriteAsync(new HostBuffer(items.Length, isSource: true) { Items = items });

    /// <summary>Reads a list of at least one value. Null at the end. A future has a list of one.</summary>
    internal HostTask<WitValue?> ReadAsync(int countMax)
    {
        var buffer = new HostBuffer(countMax, isSource: false);
        var ended = buffer.Ended = new();
        Copy(buffer);
        return ended;
    }

    /// <summary>Starts a read or a write.</summary>
    internal void Copy(CopyBuffer buffer)
    {
        if (IsDropped)
        {
            buffer.End();
            return;
        }

        if (_link.Waiting is { Part: { } part, IsPlain: false } && part == buffer.Part)
        {
            throw new AbiException("a component can read only numbers that it writes itself");
        }

        if (_link.Waiting is { Remaining: > 0 } other)
        {
            Transfer(buffer.IsSource ? buffer : other, buffer.IsSource ? other : buffer);
            buffer.End();
        }
        else if (_link.Waiting is { Length: 0 } && buffer is { IsSource: true, Length: 0 })
        {
            buffer.End();
        }
        else
        {
            EndWaiting();
            _link.Waiting = buffer;
            OnDemand();
        }
    }

    /// <summary>Takes back a buffer, so that no further copy uses it.</summary>
    internal void Withdraw(CopyBuffer? buffer)
    {
        if (_link.Waiting == buffer)
        {
            _link.Waiting = null;
        }
    }

    private async HostTask<bool> WriteAsync(HostBuffer buffer)
    {
        while (buffer.Remaining > 0 && !IsDropped)
        {
            buffer.Ended = new();
            Copy(buffer);
            await buffer.Ended;
        }

        foreach (var item in buffer.Items.AsSpan(Math.Min(buffer.Progress, buffer.Items.Length)))
        {
            item.Release();
        }

        return buffer.Remaining == 0;
    }

    private void Transfer(CopyBuffer source, CopyBuffer target)
    {
        var count = Math.Min(Math.Min(source.Remaining, source.CopyMax), target.Remaining);
        if (count == 0)
        {
            return;
        }

        target.Put(source.Take(count, isLasting: target.Part is null));
        source.Progress += count;
        target.Progress += count;
        if (_link.Waiting?.OnCopied() == false)
        {
            EndWaiting();
        }
    }

    private void EndWaiting()
    {
        var waiting = _link.Waiting;
        _link.Waiting = null;
        waiting?.End();
    }

    private void OnDemand()
    {
        _link.Writer._demand?.SetResult(Demand ?? 0);
        _link.Writer._demand = null;
    }

    /// <summary>What a writer and a reader share. They hold different channels after a forward.</summary>
    private sealed class Link
    {
        internal required Channel Writer { get; set; }

        internal required Channel Reader { get; init; }

        /// <summary>The buffer that came first. Null if there is none.</summary>
        internal CopyBuffer? Waiting { get; set; }

        /// <summary>The waiting buffer, unless copies have used it up.</summary>
        internal CopyBuffer? Open =>
            Waiting is { Remaining: > 0 } or { Length: 0 } ? Waiting : null;

        internal bool IsDropped { get; set; }
    }
}
