using System.Buffers;
using System.Text.Json;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>The part of the coordinator that has lost outputs computed again, and never mixes two.</summary>
internal sealed class OutputRecovery(InvocationHost host, KvBatch batch, CancellationToken ct)
{
    /// <summary>Handles a message in the partition of a run that is active.</summary>
    public async ValueTask ApplyAsync(RunRecord run, RunMessage message)
    {
        var report = message.Report!;
        var receiver = run.Steps[report.Step + 1];
        var key = RecoveryState.KeyIn(run.Id, report.Step);
        var state =
            await host.ReadRecordAsync(key, ShuffleJson.Default.RecoveryState, ct)
            ?? new() { Growth = new long[receiver.Total!.Value] };
        switch (message.Kind)
        {
            case RunMessageKind.Lost:
                await ReopenAsync(run.Id, report, state);
                break;
            case RunMessageKind.Recomputed:
                await ReplaceAsync(run.Id, report, state);
                break;
            default:
                state.Restarting--;
                break;
        }

        if (state is { Lost: 0, Restarting: 0, Changed: { } changed })
        {
            state.Changed = null;
            state.Restarting = state.Growth.Length;
            var restart = new OutputReport(report.Step, report.Function, [changed])
            {
                Growth = state.Growth,
                Receiver = receiver.Function,
            };
            for (var share = 0; share < state.Restarting; share++)
            {
                Send(new(RunMessageKind.Restart, run.Id) { Slot = share, Report = restart });
            }
        }

        batch.SetRecord(key, state, ShuffleJson.Default.RecoveryState);
    }

    /// <summary>Runs a task again, in the partition of its slot.</summary>
    public async ValueTask RecomputeAsync(RunMessage message)
    {
        var report = message.Report!;
        var lost = report.Outputs[0];
        var marker = SplitKeys.Marker(message.Run, lost.Slot, report.Function, lost.Number);
        if (await host.ReadRecordAsync(marker, ShuffleJson.Default.EndedTask, ct) is { } ended)
        {
            (ended.Task with { Replaces = lost }).Enqueue(batch, MessageOptions.Default);
        }
        else
        {
            Fail(message, "The output and the input are lost. Start the run again.");
        }
    }

    /// <summary>Keeps a running share from committing, or fails the run if the share has committed.</summary>
    public async ValueTask RestartAsync(RunMessage message)
    {
        var report = message.Report!;
        var share = message.Slot!.Value;
        var marker = SplitKeys.Marker(message.Run, share, report.Receiver!, share);
        var value = new ArrayBufferWriter<byte>();
        var read = await host.GetAsync(marker, value, ct);
        if (read is { Found: true, Length: 0 })
        {
            // The share commits on the condition of the marker's revision.
            batch.Set(KvKey.FromString(marker), []);
        }
        else if (read.Found && !IsStillEmpty(value.WrittenSpan, report.Growth![share]))
        {
            Fail(
                message,
                $"The output was lost with a file of node {report.Outputs[0].Node}, and '{report.Function}' "
                    + $"has returned other lines for the same input, after share {share} of "
                    + $"'{report.Receiver}' had committed. Start the run again. For a function that is not "
                    + "deterministic, set DurableOutput or 'durable_output: true'."
            );
            return;
        }

        Send(
            new(RunMessageKind.Restarted, message.Run)
            {
                Report = new(report.Step, report.Function, []),
            }
        );
    }

    private static bool IsStillEmpty(ReadOnlySpan<byte> marker, long growth) =>
        JsonSerializer.Deserialize(marker, ShuffleJson.Default.EndedTask)
            is { WasEmpty: true } ended
        && ended.Task.Bytes + growth == 0;

    private async ValueTask ReopenAsync(RunId run, OutputReport report, RecoveryState state)
    {
        foreach (var reported in report.Outputs)
        {
            if (await FindAsync(run, report.Step, reported) is { IsLost: false } stored)
            {
                state.Lost++;
                (stored with { IsLost = true }).AddTo(batch, run, report.Step);
                Send(
                    new(RunMessageKind.Recompute, run)
                    {
                        Slot = stored.Slot,
                        Report = report with { Outputs = [reported] },
                    }
                );
            }
        }
    }

    private async ValueTask ReplaceAsync(RunId run, OutputReport report, RecoveryState state)
    {
        if (await FindAsync(run, report.Step, report.Replaced!) is not { IsLost: true } lost)
        {
            return;
        }

        state.Lost--;
        var output = report.Outputs.SingleOrDefault();
        var growth = lost.Growth;
        if (output?.File.Checksum != lost.File.Checksum)
        {
            state.Changed = lost;
            growth = report.Growth!;
            for (var share = 0; share < growth.Length; share++)
            {
                state.Growth[share] += growth[share] - (lost.Growth?[share] ?? 0);
            }
        }

        if (output is null)
        {
            batch.Delete(lost.KeyIn(run, report.Step));
        }
        else
        {
            (output with { Growth = growth }).AddTo(batch, run, report.Step);
        }
    }

    /// <summary>Returns null if another file has replaced that of the output.</summary>
    private async ValueTask<StageOutput?> FindAsync(RunId run, int step, StageOutput output)
    {
        var key = output.KeyIn(run, step);
        var stored = await host.ReadRecordAsync(key, ShuffleJson.Default.StageOutput, ct);
        return stored?.File == output.File ? stored : null;
    }

    private void Fail(RunMessage cause, string error) =>
        Send(
            new(RunMessageKind.Failed, cause.Run)
            {
                Failure = new(error, cause.Report!.Function, cause.Report.Outputs[0].Number),
            }
        );

    private void Send(RunMessage message) => message.AddTo(batch);
}
