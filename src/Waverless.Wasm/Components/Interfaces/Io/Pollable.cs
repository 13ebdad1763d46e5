using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Components.Interfaces.Io;

/// <summary>A stream or future for which a guest can wait.</summary>
internal interface IPollSource
{
    /// <summary>Returns a task that completes, in any way, when the source may be ready.</summary>
    Task WhenReadyAsync(GuestContext guest);

    bool IsReady(GuestContext guest) => WhenReadyAsync(guest).IsCompleted;
}

/// <summary>Implements <c>wasi:io/poll</c>. A pollable refers to a source or to an instant.</summary>
internal sealed class Pollable
{
    /// <summary>Maximum length of the list in one call of <c>poll</c>.</summary>
    internal const int PollablesMax = 32_768;

    private readonly IPollSource? _source;
    private readonly ulong _instant;

    private Pollable(IPollSource? source, ulong instant) => (_source, _instant) = (source, instant);

    /// <summary>Null for an instant.</summary>
    internal IPollSource? Source => _source;

    internal static void Declare(WitInterface wit)
    {
        wit.Resource<Pollable>("pollable")
            .Method("ready", "() -> bool", (guest, self, _) => self.IsReady(guest))
            .Method("block", "()", (guest, self, _) => self.Block(guest));
        const string Signature = "(list<borrow<pollable>>) -> list<u32>";
        wit.Function("poll", Signature, (guest, arguments) => Poll(guest, arguments[0].Items));

        // The functions of 0.2.0-rc-2023-10-18.
        wit.Function("poll-list", Signature, (guest, arguments) => Poll(guest, arguments[0].Items));
        wit.Function(
            "poll-one",
            "(borrow<pollable>)",
            (guest, arguments) => arguments[0].As<Pollable>().Block(guest)
        );
    }

    internal static WitValue For(IPollSource source) => WitValue.Own(new Pollable(source, 0));

    /// <summary>Creates a pollable for an instant of the monotonic clock. 0 is always ready.</summary>
    internal static WitValue At(ulong instant) => WitValue.Own(new Pollable(null, instant));

    /// <summary>Waits until a source is ready. Throws at the deadline and on cancellation.</summary>
    internal static void Block(GuestContext guest, IPollSource source)
    {
        if (!source.IsReady(guest))
        {
            new Pollable(source, 0).Block(guest);
        }
    }

    private bool IsReady(GuestContext guest) =>
        _source?.IsReady(guest) ?? MonotonicClockInterface.Now(guest) >= _instant;

    private WitValue Block(GuestContext guest)
    {
        while (!IsReady(guest))
        {
            Wait(guest, [WitValue.Own(this)]);
        }

        return default;
    }

    private static WitValue Poll(GuestContext guest, ReadOnlySpan<WitValue> pollables)
    {
        if (pollables.Length is 0 or > PollablesMax)
        {
            throw WasiResource.Trap(
                $"poll: the list has {pollables.Length} pollables; expected 1 to {PollablesMax}."
            );
        }

        var (ready, count) = (new WitValue[pollables.Length], 0);
        while (true)
        {
            for (var index = 0; index < pollables.Length; index++)
            {
                if (pollables[index].As<Pollable>().IsReady(guest))
                {
                    ready[count++] = index;
                }
            }

            if (count > 0)
            {
                return WitValue.Slice(ready, 0, count);
            }

            Wait(guest, pollables);
        }
    }

    /// <summary>Waits until one of the pollables may be ready.</summary>
    private static void Wait(GuestContext guest, ReadOnlySpan<WitValue> pollables)
    {
        guest.ThrowIfInterrupted();
        GuestResponse.BeforeWait(guest);
        HashSet<Task> tasks = [];
        var instant = ulong.MaxValue;
        foreach (var item in pollables)
        {
            var pollable = item.As<Pollable>();
            if (pollable._source is { } source)
            {
                tasks.Add(source.WhenReadyAsync(guest));
            }
            else
            {
                instant = Math.Min(instant, pollable._instant);
            }
        }

        var now = MonotonicClockInterface.Now(guest);
        if (instant <= now)
        {
            return;
        }

        // Timers round down to whole milliseconds, which would make the end of the wait a busy loop.
        var allowed = guest.Call.Deadline.Remaining(guest.App.Time).TotalMilliseconds;
        var milliseconds = Math.Ceiling(Math.Min((instant - now) / 1e6, allowed));
        var delay = TimeSpan.FromMilliseconds(Math.Clamp(milliseconds, 1, int.MaxValue));
        if (tasks.Count == 0)
        {
            WasiPoll.Wait(guest, input: null, delay);
        }
        else
        {
            WaitForAny(guest, tasks, delay);
        }

        guest.ThrowIfInterrupted();
    }

    // The test host would take Task.Delay for a sleep, and move its clock past the deadline of a request.
    private static void WaitForAny(GuestContext guest, HashSet<Task> tasks, TimeSpan timeout)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var cancellation = guest.Cancellation.UnsafeRegister(End, ended);
        using var timer = guest.App.Time.CreateTimer(End, ended, timeout, Timeout.InfiniteTimeSpan);
        tasks.Add(ended.Task);
        _ = HostWait.For(guest, new ValueTask<Task>(Task.WhenAny(tasks)));

        static void End(object? source) => ((TaskCompletionSource)source!).TrySetResult();
    }
}
