using Waverless.Wasm.Engine;

namespace Waverless.Wasm.Instances;

/// <summary>
/// Pool of guest contexts. Each thread starts its search at its own slot, so that threads on
/// different cores do not share cache lines.
/// </summary>
internal sealed class GuestContextPool(EpochTicker ticker) : IDisposable
{
    /// <summary>
    /// Maximum number of pooled contexts. Further contexts are freed when they are returned.
    /// </summary>
    internal const int ContextsMax = 64;

    // Number of array elements from one slot to the next, so that slots do not share cache lines.
    private const int Stride = 16;

    private readonly GuestContext?[] _slots = new GuestContext?[ContextsMax * Stride];
    private readonly Lock _closing = new();

    internal GuestContext Rent()
    {
        var first = Environment.CurrentManagedThreadId;
        for (var step = 0; step < ContextsMax; step++)
        {
            ref var slot = ref Slot(first + step);
            if (slot is not null && Interlocked.Exchange(ref slot, null) is { } context)
            {
                return context;
            }
        }

        var made = new GuestContext { Pool = this };
        ticker.Add(made.Activity);
        return made;
    }

    internal void Return(GuestContext context)
    {
        var first = Environment.CurrentManagedThreadId;
        for (var step = 0; step < ContextsMax; step++)
        {
            ref var slot = ref Slot(first + step);
            if (slot is null && Interlocked.CompareExchange(ref slot, context, null) is null)
            {
                return;
            }
        }

        Free(context);
    }

    /// <summary>Frees the spare instances of idle contexts.</summary>
    internal void CloseSpares()
    {
        // The caller also needs the slot of an instance that another thread has begun to free.
        using var scope = _closing.EnterScope();
        for (var index = 0; index < ContextsMax; index++)
        {
            if (
                Slot(index) is { Spare.IsPresent: true }
                && Interlocked.Exchange(ref Slot(index), null) is { } context
            )
            {
                context.Spare.Close();
                Return(context);
            }
        }
    }

    public void Dispose()
    {
        for (var index = 0; index < ContextsMax; index++)
        {
            if (Interlocked.Exchange(ref Slot(index), null) is { } context)
            {
                Free(context);
            }
        }
    }

    private void Free(GuestContext context)
    {
        ticker.Remove(context.Activity);
        context.Dispose();
    }

    private ref GuestContext? Slot(int index) => ref _slots[index % ContextsMax * Stride];
}
