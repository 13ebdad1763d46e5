using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Async;

/// <summary>A stream or future. It has no buffer: a write and a read wait for each other.</summary>
/// <remarks>
/// As a <see cref="WitValue"/>, the channel is its readable end. Disposing it drops an end, after which the
/// other end's operations report that. The host's methods allow one reader and one writer.
/// </remarks>
internal sealed class Channel : IDisposable
{
    private CopyBuffer? _waiting;
    private HostTask<int>? _demand;
    private TaskCompletionSource? _dropped;

    internal bool IsDropped { get; private set; }

    /// <summary>Completes when an end has been dropped.</summary>
    internal Task Dropped => IsDropped ? Task.CompletedTask : (_dropped ??= new()).Task;

    /// <summary>Number of values for which a read is waiting. Null if no read can take a write.</summary>
    internal int? Demand =>
        _waiting is { IsSource: false } read && (read.Remaining > 0 || read.Length == 0)
            ? read.Remaining
            : null;

    public void Dispose()
    {
        IsDropped = true;
        EndWaiting(CopyResult.Dropped);
        OnDemand();
        _dropped?.TrySetResult();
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
            buffer.End(CopyResult.Dropped);
            return;
        }

        if (_waiting is { Part: { } part, IsPlain: false } && part == buffer.Part)
        {
            throw new AbiException("a component can read only numbers that it writes itself");
        }

        if (_waiting is { Remaining: > 0 } other)
        {
            Transfer(buffer.IsSource ? buffer : other, buffer.IsSource ? other : buffer);
            buffer.End(CopyResult.Completed);
        }
        else if (_waiting is { Length: 0 } && buffer is { IsSource: true, Length: 0 })
        {
            buffer.End(CopyResult.Completed);
        }
        else
        {
            EndWaiting(CopyResult.Completed);
            _waiting = buffer;
            OnDemand();
        }
    }

    /// <summary>Takes back a buffer, so that no further copy uses it.</summary>
    internal void Withdraw(CopyBuffer buffer) => _waiting = _waiting == buffer ? null : _waiting;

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
        if (_waiting?.OnCopied() == false)
        {
            EndWaiting(CopyResult.Completed);
        }
    }

    private void EndWaiting(CopyResult result)
    {
        var waiting = _waiting;
        _waiting = null;
        waiting?.End(result);
    }

    private void OnDemand()
    {
        _demand?.SetResult(Demand ?? 0);
        _demand = null;
    }
}
