using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Async;

/// <summary>The values of one write, or the room of one read.</summary>
internal abstract class CopyBuffer(int length, bool isSource)
{
    internal int Length => length;

    internal bool IsSource => isSource;

    /// <summary>Number of values that have been copied.</summary>
    internal int Progress { get; set; }

    internal int Remaining => length - Progress;

    /// <summary>Maximum number of values in one copy.</summary>
    internal virtual int CopyMax => int.MaxValue;

    /// <summary>The part whose memory is the buffer. Null for the host.</summary>
    internal virtual Part? Part => null;

    /// <summary>Whether one part may both write and read the values.</summary>
    internal virtual bool IsPlain => true;

    /// <summary>Returns the next values as a list.</summary>
    /// <param name="count">Number of values.</param>
    /// <param name="isLasting">Whether the list must stay valid after the copy.</param>
    internal abstract WitValue Take(int count, bool isLasting);

    internal abstract void Put(in WitValue values);

    /// <summary>Reports a copy to a waiting buffer. Returns whether the buffer keeps waiting.</summary>
    internal abstract bool OnCopied();

    internal abstract void End();
}

/// <summary>A buffer of host code.</summary>
internal sealed class HostBuffer(int length, bool isSource) : CopyBuffer(length, isSource)
{
    private WitValue? _received;

    /// <summary>The bytes to write. Null for other values.</summary>
    internal ReadOnlyMemory<byte>? Bytes { get; init; }

    internal WitValue[] Items { get; init; } = [];

    /// <summary>Receives the list of a read, or null. Must be set before each copy.</summary>
    internal HostTask<WitValue?> Ended { get; set; } = null!;

    internal override WitValue Take(int count, bool isLasting)
    {
        if (Bytes?.Slice(Progress, count) is not { } bytes)
        {
            return WitValue.Slice(Items, Progress, count);
        }

        return WitValue.Bytes(isLasting ? bytes.ToArray() : bytes);
    }

    internal override void Put(in WitValue values) => _received = values;

    internal override bool OnCopied() => IsSource && Remaining > 0;

    internal override void End() => Ended.SetResult(_received);
}
