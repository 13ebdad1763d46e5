using System.Buffers;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>The code of the built-in function that advances runs. Each invocation is a transaction.</summary>
internal sealed class RunCoordinator(InvocationHost host, NodeShuffle shuffle, CancellationToken ct)
{
    private readonly KvBatch _batch = new();

    private AppManifest App => host.Run.Function.App.Manifest;

    private string Function => host.Run.Function.Manifest.BuiltInFor!;

    public async ValueTask<InvocationResult> RunAsync(EventRecord cause)
    {
        if (cause.Kind.IsKeyChange())
        {
            await FailCutUploadAsync(
                SplitKeys.NameIn(SplitKeys.LeasesOf(Function), cause.LocalKey.Span)
            );
        }
        else if (FailureHandlers.IsNotice(cause))
        {
            await ReportDeadLetterAsync(FailedEvent.Parse(cause.Payload));
        }
        else
        {
            await HandleAsync(RunMessage.Decode(cause.Payload.Span));
        }

        await host.CommitAsync(_batch, ct);
        return InvocationResult.Completed();
    }

    private async ValueTask HandleAsync(RunMessage message)
    {
        switch (message.Kind)
        {
            case RunMessageKind.Open:
                message.Task!.AddTo(_batch, MessageOptions.Default);
                break;
            case RunMessageKind.Clean or RunMessageKind.CleanLate:
                await CleanAsync(message, SplitKeys.Slot(message.Run, message.Slot!.Value));
                break;
            case RunMessageKind.CleanFiles:
                await host.ConfirmAsync(ct);
                await shuffle.DeleteEverywhereAsync(message.Run.Token, ct);
                await CleanAsync(message, SplitKeys.Outputs(message.Run));
                break;
            case RunMessageKind.Lost or RunMessageKind.Recomputed or RunMessageKind.Restarted:
                if (
                    await ReadAsync(message.Run.Name) is { IsActive: true } active
                    && active.Id == message.Run
                )
                {
                    await new OutputRecovery(host, _batch, ct).ApplyAsync(active, message);
                }

                break;
            case RunMessageKind.Recompute:
                await new OutputRecovery(host, _batch, ct).RecomputeAsync(message);
                break;
            case RunMessageKind.Restart:
                await new OutputRecovery(host, _batch, ct).RestartAsync(message);
                break;
            case RunMessageKind.FindStale:
                await RemoveStaleAsync(message.Run);
                break;
            default:
                Apply(await ReadAsync(message.Run.Name), message);
                break;
        }
    }

    private void Apply(RunRecord? run, RunMessage message)
    {
        if (run?.Id != message.Run || !(run.IsActive || message.Kind == RunMessageKind.Cleaned))
        {
            // A splitter that has not yet noticed the end of its run can write after the cleanup.
            if (message.Slot is not null)
            {
                var isPublishing =
                    run is { State: SplitRunState.Ending, Outcome: SplitRunState.Succeeded }
                    && run.Id == message.Run;
                new RunMessage(RunMessageKind.CleanLate, message.Run)
                {
                    Slot = message.Slot,
                    Staged = isPublishing ? null : StagedAction.Drop,
                }.AddTo(_batch);
            }

            return;
        }

        new RunProgress(run, App, _batch, host.Run.Commits.Now).Apply(message);
    }

    private async ValueTask RemoveStaleAsync(RunId id)
    {
        if (await ReadAsync(id.Name) is { State: SplitRunState.Ending } run && run.Id == id)
        {
            var stale = await new Publication(host, _batch, ct).FindStaleAsync(run);
            new RunProgress(run, App, _batch, host.Run.Commits.Now).RemoveStale(stale);
        }
    }

    private async ValueTask FailCutUploadAsync(string name)
    {
        if (await ReadAsync(name) is not { State: SplitRunState.Receiving, Source: null } run)
        {
            return;
        }

        var lease = await host.GetAsync(SplitKeys.Lease(run.Id), new ArrayBufferWriter<byte>(), ct);
        if (!lease.Found)
        {
            Apply(
                run,
                new(RunMessageKind.Failed, run.Id)
                {
                    Failure = new("The node that received the input was lost."),
                }
            );
        }
    }

    private async ValueTask ReportDeadLetterAsync(FailedEvent failed)
    {
        if (failed.Function.Function != SplitKeys.SplitterOf(Function))
        {
            if (StageTask.Decode(failed.Payload.Span) is { } task)
            {
                RunMessage.Failed(task, failed.Reason).AddTo(_batch);
            }

            return;
        }

        var name = failed.Key is { } key
            ? SplitKeys.NameIn(App.Find(Function)!.Split!.Key!, key.Span)
            : StoredRuns.RunIn(failed.Payload.Span)?.Name;
        if (
            name is not null
            && await ReadAsync(name) is { State: SplitRunState.Receiving, Source: not null } run
        )
        {
            new RunMessage(RunMessageKind.Failed, run.Id) { Failure = new(failed.Reason) }.AddTo(
                _batch
            );
        }
    }

    /// <summary>Deletes one page of keys, and continues in another invocation.</summary>
    private async ValueTask CleanAsync(RunMessage message, string prefix)
    {
        if (await new Publication(host, _batch, ct).SettlePageAsync(message))
        {
            message.AddTo(_batch);
            return;
        }

        var partition = host.Layouts.Stored.IdOf(Encoding.UTF8.GetBytes(prefix + '-'));
        var page = await host.ScanAsync(
            partition,
            KvRange.Prefix(prefix) with
            {
                IsKeysOnly = true,
            },
            isDetached: false,
            ct
        );
        foreach (var entry in page.Entries)
        {
            _batch.Delete(entry.Key);
        }

        if (page.Next is not null)
        {
            message.AddTo(_batch);
        }
        else if (message.Kind != RunMessageKind.CleanLate)
        {
            new RunMessage(RunMessageKind.Cleaned, message.Run).AddTo(_batch);
        }
    }

    private async ValueTask<RunRecord?> ReadAsync(string name)
    {
        var value = new ArrayBufferWriter<byte>();
        var read = await host.GetAsync(SplitKeys.Record(Function, name), value, ct);
        return read.Found ? RunRecord.Decode(value.WrittenSpan) : null;
    }
}
