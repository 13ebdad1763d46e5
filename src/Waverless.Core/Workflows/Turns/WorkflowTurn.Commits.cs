using Waverless.Diagnostics;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Logs;

namespace Waverless.Workflows;

/// <content>Commits the progress of the workflow.</content>
internal sealed partial class WorkflowTurn
{
    private static readonly TimeSpan OneMillisecond = TimeSpan.FromMilliseconds(1);

    // Messages and writes of new steps, by the number of the step.
    private readonly Dictionary<long, KvBatch> _effects = [];

    // Number of history items that were already added to the stored records.
    private int _saved;

    // Whether the workflow has changes that must be stored before another step begins.
    private bool _mustSave;

    // Whether the next commit must write the workflow's status, even if that commit is only a checkpoint.
    private bool _isStatusOutdated;

    // Size of the messages and writes in the next commit, in bytes.
    private long _effectBytes;

    /// <summary>
    /// Remaining retention time of the workflow's records. Null if the workflow has not ended.
    /// </summary>
    private TimeSpan? Lifetime =>
        _status is { HasEnded: true, EndedAt: { } ended }
            ? ended + _host.Records.Retention - Now
            : null;

    private void PutUnfinished() =>
        Put(
            _status with
            {
                State = _run.BlockedReason is null
                    ? WorkflowState.Running
                    : WorkflowState.NeedsAttention,
                Error = _run.BlockedReason,
                WaitsFor = _run.BlockedReason is null
                    ? [.. _run.Open.Take(10).Select(step => step.ToString())]
                    : [],
            }
        );

    private void Put(Workflow status)
    {
        _status = status with { ChangedAt = Now };
        _isStatusOutdated = false;
        var key = WorkflowRecords.KeyOf(Address.Function, _id);
        var json = WorkflowJson.Write(_status);
        if (_status.HasEnded)
        {
            var lifetime = (long)_host.Records.Retention.TotalMilliseconds;
            _batch.Commit.PutFor(key, json, lifetime, KeyArea.System);
        }
        else
        {
            _batch.Commit.Put(key, json, KeyArea.System);
        }
    }

    /// <summary>
    /// Adds the new history items and their effects to the next commit. Returns false if not all
    /// items fit into that commit.
    /// </summary>
    /// <param name="cause">Recorded cause of the items. Null for this turn's message.</param>
    private bool Save(string? cause = null)
    {
        for (var first = _saved; _saved < _history.Count; _saved++)
        {
            var item = _history[_saved];
            var effects = item.IsStep ? _effects.GetValueOrDefault(item.Step) : null;
            var bytes = item.Bytes + BytesOf(effects);
            if (_saved > first && !HasRoom(effects, bytes))
            {
                break;
            }

            _effectBytes += bytes;
            if (effects is not null)
            {
                _batch.Append(effects);
                _effects.Remove(item.Step);
            }

            if (item.DueMs != 0 && !_run.HasEnded && _termination is null && _run.IsOpen(item.Step))
            {
                SchedulePauseEnd(item);
            }
            else if (item.DueMs != 0)
            {
                _unscheduled.Add(item.Step);
            }

            if (_taken.Remove(_saved, out var message))
            {
                _batch.Commit.Complete(
                    _host.Source!.Value.Lane.Utf8Function,
                    message.State,
                    message.Position
                );
                _completed.Add(message);
            }

            _records.Append(message?.Id.ToString() ?? cause ?? _cause, item);
        }

        _mustSave = _saved < _history.Count;
        return !_mustSave;
    }

    /// <summary>
    /// Commits new history items in checkpoints until the remaining items fit into the turn's final
    /// commit.
    /// </summary>
    private async ValueTask SaveAllAsync()
    {
        while (!Save())
        {
            await CheckpointAsync();
        }

        // The final commit of a workflow rewrites all its records. If the history is large, commit
        // the pending changes first to keep the final commit smaller. Only a checkpoint tells
        // whether the messages that this turn has taken are completed.
        if (
            _completed.Count > 0
            || (_run.HasEnded && _records.Bytes > WorkflowLimits.BytesPerCommit)
        )
        {
            await CheckpointAsync();
        }
    }

    private static long BytesOf(KvBatch? effects) =>
        effects is null
            ? 0
            : effects.Commit.EncodedBytes
                + effects.Messages.Sum(message => (long)message.Payload.Length);

    private bool HasRoom(KvBatch? effects, long bytes) =>
        _batch.Messages.Count + (effects?.Messages.Count ?? 1) <= WorkflowLimits.MessagesPerCommit
        && _batch.Commit.OperationCount + (effects?.Commit.OperationCount ?? 0)
            <= WorkflowLimits.WritesPerCommit
        && _effectBytes + bytes <= WorkflowLimits.BytesPerCommit;

    /// <summary>
    /// Ends this turn of the workflow. The node commits the buffered writes after the invocation returns.
    /// </summary>
    /// <param name="loaded">The workflow, if it can stay in memory. Otherwise null.</param>
    private async ValueTask<InvocationResult> CommitAsync(LoadedWorkflow? loaded)
    {
        using var use = context.UseHost();
        var lifetime = Lifetime;
        _records.WriteTo(_batch.Commit, lifetime < OneMillisecond ? OneMillisecond : lifetime);
        CacheIfReusable(loaded);
        if (
            _status is { State: WorkflowState.NeedsAttention, Error: { } reason }
            && reason != _earlierError
        )
        {
            _host.OnCommitted(() => _host.Reports.LogStuck(Address, _id, Secrets().Mask(reason)));
        }

        var result = await context.Host.CommitAsync(_batch, CancellationToken.None);
        return result.IsCommitted
            ? InvocationResult.Completed()
            : InvocationResult.Fail(
                CommitFailures.StatusOf(result),
                result.Reason ?? "The progress of the workflow was not committed."
            );
    }

    /// <summary>
    /// Commits the workflow's progress without completing the message that started this turn. After
    /// a crash, the workflow resumes from this checkpoint.
    /// </summary>
    /// <param name="transaction">Database transaction that is part of the commit. Null for none.</param>
    private async ValueTask CheckpointAsync(ISharedTransaction? transaction = null)
    {
        if (_isStatusOutdated)
        {
            PutUnfinished();
        }

        _records.WriteTo(_batch.Commit);
        await CommitBatchAsync(transaction);
        _effectBytes = 0;
        _completed.ForEach(message => message.IsConsumed = true);
        _completed.Clear();
        _progress.RemoveAll(added => added.Position < _saved);
        Failpoints.Hit(Failpoint.StepRecorded);
    }

    private async ValueTask CommitBatchAsync(ISharedTransaction? transaction)
    {
        using var use = context.UseHost();
        await _host.CheckpointAsync(_batch, transaction);
        _batch.Clear();
    }
}
