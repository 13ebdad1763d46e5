using Waverless.Wasm.Components.Canonical;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Components.Parsing;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Async;

/// <summary>The state of one instance of a component, of which a composed component has several.</summary>
internal sealed class Part(ComponentRun run, int index, CoreStore store, HandleTable handles)
{
    private readonly int[] _allocatorContext = new int[CanonicalParser.ContextSlots];

    internal ComponentRun Run => run;

    internal int Index => index;

    internal CoreStore Store => store;

    internal HandleTable Handles => handles;

    /// <summary>While above 0, new <c>async</c> tasks wait.</summary>
    internal int Backpressure { get; set; }

    /// <summary>Number of tasks that wait for their start.</summary>
    internal int Entering { get; set; }

    /// <summary>The <c>async</c> task that is using the part's stack. Null if there is none.</summary>
    internal GuestTask? Exclusive { get; set; }

    /// <summary>Number of calls of core functions that have neither returned nor been suspended.</summary>
    internal int Frames { get; private set; }

    /// <summary>The task whose core function is running. Null in an allocator.</summary>
    internal GuestTask? Task { get; private set; }

    internal int[] Context => Task?.Context ?? _allocatorContext;

    internal bool AreImportsBlocked { get; private set; }

    internal uint Add(Waitable waitable) =>
        waitable.Handle = handles.Add(Waitable.HandleType, waitable);

    internal WaitableSet GetSet(uint handle) =>
        (WaitableSet)handles.Get(WaitableSet.HandleType, handle);

    internal Waitable GetWaitable(uint handle) =>
        (Waitable)handles.Get(Waitable.HandleType, handle);

    internal Subtask GetSubtask(uint handle) =>
        GetWaitable(handle) as Subtask
        ?? throw new AbiException($"handle {handle} is not a subtask");

    internal ChannelEnd GetEnd(WitType type, bool isWritable, uint handle) =>
        GetWaitable(handle) is ChannelEnd end && end.Is(type, isWritable)
            ? end
            : throw new AbiException(
                $"handle {handle} is not the {(isWritable ? "writable" : "readable")} end of a "
                    + $"{(type.Kind == WitKind.Stream ? "stream" : "future")} of the declared type"
            );

    /// <summary>Removes the handle of an idle end without dropping the end.</summary>
    internal Channel TakeEnd(WitType type, bool isWritable, uint handle)
    {
        var channel = GetEnd(type, isWritable, handle).Release();
        handles.Remove(Waitable.HandleType, handle);
        return channel;
    }

    /// <summary>Runs a core function for a task.</summary>
    /// <param name="task">Null for an allocator, which belongs to no task.</param>
    /// <param name="function">The function.</param>
    /// <param name="slots">The arguments, with room for the result.</param>
    /// <param name="canWait">Whether the outcome may be a suspension.</param>
    internal Outcome Call(GuestTask? task, FusedExport function, Span<RawValue> slots, bool canWait)
    {
        var former = Enter(task);
        return Exit(former, store.Call(function, slots, canWait));
    }

    /// <summary>Continues the suspended function with the result of its import.</summary>
    internal Outcome Continue(GuestTask task, long result)
    {
        var former = Enter(task);
        return Exit(former, store.Continue(result));
    }

    internal void CallWithoutImports(GuestTask? task, FusedExport function, Span<RawValue> slots)
    {
        AreImportsBlocked = true;
        slots[0].I64 = Call(task, function, slots, canWait: false).Value;
        AreImportsBlocked = false;
    }

    // A failure ends the invocation, so that no state needs to be restored after an exception.
    private (Part?, GuestTask?) Enter(GuestTask? task)
    {
        var former = (run.Current, Task);
        run.Current = this;
        Task = task;
        Frames++;
        Array.Clear(_allocatorContext);
        return former;
    }

    private Outcome Exit((Part? Part, GuestTask? Task) former, Outcome outcome)
    {
        Frames--;
        run.Current = former.Part;
        Task = former.Task;
        return outcome;
    }
}
