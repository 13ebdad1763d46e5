using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Timers;
using Waverless.Wasm.Instances;
using Waverless.Workflows;

namespace Waverless.Wasm.Platform;

/// <summary>Adds messages, jobs, timers and commands for workflows to a guest's batch.</summary>
/// <remarks>The node checks the manifest's permissions when the batch is written.</remarks>
internal static class GuestWork
{
    internal static void Send(
        this GuestBatch batch,
        string function,
        ReadOnlySpan<byte> payload,
        MessageOptions options
    )
    {
        DemandScheduling(batch.Guest, options.FairnessKey, options.NamedPriority);
        batch.ReserveMessage(payload.Length).Enqueue(function, payload, options);
    }

    internal static string EnqueueJob(
        this GuestBatch batch,
        string function,
        ReadOnlySpan<byte> payload,
        JobOptions options
    )
    {
        DemandScheduling(batch.Guest, options.FairnessKey, options.NamedPriority);
        var content = batch.ReserveMessage(payload.Length);
        var id = batch.Guest.Host.NewJobId(function, options, payload.ToArray());
        content.EnqueueJob(id, function, payload, options);
        return id;
    }

    internal static void ReportProgress(
        GuestContext guest,
        double value,
        ReadOnlySpan<byte> text
    ) => guest.Host.ReportProgress(value, text.IsEmpty ? null : GuestArguments.Excerpt(text));

    internal static FunctionTimer OnceAfter(GuestContext guest, long delayMs) =>
        FunctionTimer.Once(guest.App.Time.GetUtcNow() + GuestArguments.Duration(delayMs, "delay"));

    internal static void SetTimer(
        this GuestBatch batch,
        NamedTimer timer,
        ReadOnlySpan<byte> payload
    ) =>
        batch
            .Reserve(payload.Length + (2L * (timer.Name.Length + (timer.When.Cron?.Length ?? 0))))
            .SetTimer(timer with { Payload = payload.ToArray() });

    internal static void DeleteTimer(this GuestBatch batch, string name) =>
        batch.Reserve(2L * name.Length).DeleteTimer(name);

    internal static string StartWorkflow(
        this GuestBatch batch,
        string function,
        ReadOnlySpan<byte> input,
        WorkflowOptions options
    )
    {
        DemandScheduling(batch.Guest, options.FairnessKey, priority: null);
        return HostWait.For(
            batch.Guest,
            SenderOf(batch.Guest)
                .AddStartAsync(
                    batch.ReserveMessage(input.Length),
                    function,
                    GuestArguments.Json(input, "input"),
                    options,
                    () => batch.Guest.Cancellation
                )
        );
    }

    internal static void SignalWorkflow(
        this GuestBatch batch,
        string function,
        string id,
        string name,
        ReadOnlySpan<byte> data
    ) =>
        batch
            .ReserveMessage(data.Length)
            .Add(
                Address(
                    batch.Guest,
                    WorkflowMessage.Event(function, id, name, GuestArguments.Json(data, "data"))
                )
            );

    internal static void CancelWorkflow(this GuestBatch batch, string function, string id) =>
        batch
            .ReserveMessage(0)
            .Add(
                Address(
                    batch.Guest,
                    WorkflowMessage.Create(function, id, new(WorkflowInputKind.Cancel), default)
                )
            );

    // Work inherits both values, so they also matter for a message within the app.
    private static void DemandScheduling(
        GuestContext guest,
        string? fairnessKey,
        MessagePriority? priority
    )
    {
        if (
            guest.Call.App?.Manifest.Confinement is { HasScheduling: false }
            && (fairnessKey is not null || priority == MessagePriority.High)
        )
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                Confinement.Refusal("set a fairness key or high priority", "Scheduling()")
            );
        }
    }

    private static WorkflowSender SenderOf(GuestContext guest) =>
        new(HostQueue.Enter(guest), guest.Call);

    private static Message Address(GuestContext guest, Message message) =>
        HostWait.For(guest, SenderOf(guest).AddressAsync(message, () => guest.Cancellation));
}
