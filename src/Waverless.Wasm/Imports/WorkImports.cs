using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Timers;
using Waverless.Wasm.Platform;
using Waverless.Workflows;

namespace Waverless.Wasm.Imports;

/// <summary>Imported functions for messages, jobs, timers and workflows.</summary>
internal static class WorkImports
{
    internal static long Send(ref ImportCall call)
    {
        call.Batch().Send(call.Text(), call.Bytes(), ReadMessageOptions(ref call));
        return call.EndWrite();
    }

    internal static long EnqueueJob(ref ImportCall call)
    {
        var id = call.Batch().EnqueueJob(call.Text(), call.Bytes(), ReadJobOptions(ref call));
        call.EndWrite();
        return call.Return(id);
    }

    internal static long ReportProgress(ref ImportCall call)
    {
        GuestWork.ReportProgress(call.Guest, call.F64(), call.Bytes());
        return 0;
    }

    internal static long AppendOutput(ref ImportCall call)
    {
        call.Guest.Host.AppendOutput(call.Text());
        return 0;
    }

    internal static long SetTimer(ref ImportCall call)
    {
        var (batch, name, function) = (call.Batch(), call.Text(), call.Text());
        var payload = call.Bytes();
        batch.SetTimer(new NamedTimer(name, function, ReadSchedule(ref call)), payload);
        return call.EndWrite();
    }

    internal static long DeleteTimer(ref ImportCall call)
    {
        call.Batch().DeleteTimer(call.Text());
        return call.EndWrite();
    }

    internal static long StartWorkflow(ref ImportCall call)
    {
        var id = call.Batch()
            .StartWorkflow(call.Text(), call.Bytes(), ReadWorkflowOptions(ref call));
        call.EndWrite();
        return call.Return(id);
    }

    internal static long SignalWorkflow(ref ImportCall call)
    {
        call.Batch().SignalWorkflow(call.Text(), call.Text(), call.Text(), call.Bytes());
        return call.EndWrite();
    }

    internal static long CancelWorkflow(ref ImportCall call)
    {
        call.Batch().CancelWorkflow(call.Text(), call.Text());
        return call.EndWrite();
    }

    private static MessageOptions ReadMessageOptions(ref ImportCall call)
    {
        var options = call.Options(
            Field.DelayMs,
            Field.Priority,
            Field.IdempotencyKey,
            Field.OrderingKey,
            Field.PartitionKey,
            Field.FairnessKey,
            Field.DebounceKey,
            Field.DebounceQuietMs,
            Field.DebounceMaxMs
        );
        var quiet = options.Number(Field.DebounceQuietMs);
        var most = options.Number(Field.DebounceMaxMs);
        return new()
        {
            Delay = GuestArguments.Duration(options.Number(Field.DelayMs), "delay"),
            NamedPriority = GuestArguments.Priority(options.Number(Field.Priority)),
            IdempotencyKey = options.Text(Field.IdempotencyKey),
            OrderingKey = options.Text(Field.OrderingKey),
            PartitionKey = options.Text(Field.PartitionKey),
            FairnessKey = options.Text(Field.FairnessKey),
            Debounce =
                options.Text(Field.DebounceKey) is { } key
                    ? new(
                        key,
                        GuestArguments.Duration(quiet, "quiet period"),
                        GuestArguments.Duration(most, "longest delay")
                    )
                : (quiet ?? most) is null ? null
                : throw PlatformException.InvalidArgument(
                    "The debounce times need 'debounce_key'."
                ),
        };
    }

    private static JobOptions ReadJobOptions(ref ImportCall call)
    {
        var options = call.Options(
            Field.DelayMs,
            Field.Priority,
            Field.OrderingKey,
            Field.PartitionKey,
            Field.FairnessKey,
            Field.Then,
            Field.OnFailure
        );
        return new()
        {
            Delay = GuestArguments.Duration(options.Number(Field.DelayMs), "delay"),
            NamedPriority = GuestArguments.Priority(options.Number(Field.Priority)),
            OrderingKey = options.Text(Field.OrderingKey),
            PartitionKey = options.Text(Field.PartitionKey),
            FairnessKey = options.Text(Field.FairnessKey),
            Then = options.Text(Field.Then),
            OnFailure = options.Text(Field.OnFailure),
        };
    }

    private static WorkflowOptions ReadWorkflowOptions(ref ImportCall call)
    {
        var options = call.Options(
            Field.Id,
            Field.DelayMs,
            Field.PartitionKey,
            Field.FairnessKey,
            Field.Restart
        );
        return new()
        {
            Id = options.Text(Field.Id),
            Delay = GuestArguments.Duration(options.Number(Field.DelayMs), "delay"),
            PartitionKey = options.Text(Field.PartitionKey),
            FairnessKey = options.Text(Field.FairnessKey),
            RestartIfEnded = options.Flag(Field.Restart),
        };
    }

    private static FunctionTimer ReadSchedule(ref ImportCall call)
    {
        var options = call.Options(
            Field.AtMs,
            Field.DelayMs,
            Field.IntervalMs,
            Field.Cron,
            Field.Zone,
            Field.Misfire,
            Field.Overlap
        );
        var schedule = (
            options.Number(Field.AtMs),
            options.Number(Field.DelayMs),
            options.Number(Field.IntervalMs),
            options.Text(Field.Cron),
            options.Text(Field.Zone)
        ) switch
        {
            ({ } time, null, null, null, null) => FunctionTimer.Once(
                GuestArguments.Time(time, "time")
            ),
            (null, { } delay, null, null, null) => GuestWork.OnceAfter(call.Guest, delay),
            (null, null, { } interval, null, null) => FunctionTimer.Every(
                GuestArguments.Duration(interval, "interval")
            ),
            (null, null, null, { } cron, var zone) => FunctionTimer.ByCron(cron, zone ?? "UTC"),
            _ => throw PlatformException.InvalidArgument(
                "A timer takes one of 'at_ms', 'delay_ms', 'interval_ms' and 'cron', and 'zone' only "
                    + "with 'cron'."
            ),
        };
        return schedule with
        {
            Misfire = GuestArguments.Misfire(options.Number(Field.Misfire)),
            MayOverlap = options.Flag(Field.Overlap),
        };
    }
}
