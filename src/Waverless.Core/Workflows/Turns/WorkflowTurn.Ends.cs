using System.Text;
using Waverless.Diagnostics;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Jobs;

namespace Waverless.Workflows;

/// <content>Ends the workflow, or lets it begin again.</content>
internal sealed partial class WorkflowTurn
{
    private async ValueTask TerminateAsync(ReadOnlyMemory<byte> reason)
    {
        await SignalChildrenAsync(WorkflowInputKind.Terminate, reason);
        _endedPauses.AddRange(
            from step in WorkflowTimeline.Of(_history)
            where step is { EndedAt: null, DueAt: not null }
            select (step.Number, step.DueAt!.Value.ToUnixTimeMilliseconds())
        );
        await DeleteTimeoutsAsync();
        End(WorkflowState.Terminated, Encoding.UTF8.GetString(reason.Span), null);
    }

    /// <summary>
    /// Forgets the run that has ended. Its step numbers are not used again, because its calls can still
    /// respond. The new creation time gives the new run its own ids and random numbers.
    /// </summary>
    private void Reset()
    {
        var lastStep = _history.Aggregate(
            _status.LastStep,
            (last, item) => Math.Max(last, item.Step)
        );
        _records.RemoveAll();
        (_history, _saved) = ([], 0);
        Put(
            (_status.HasEnded ? _status.Restarted(Now) : _status) with
            {
                LastStep = lastStep,
                WaitsFor = ["start"],
            }
        );
    }

    private void End(
        WorkflowState state,
        string? error,
        InvocationResult? result,
        string? stackTrace = null
    )
    {
        Put(
            _status with
            {
                State = state,
                Error = string.IsNullOrEmpty(error) ? null : WorkflowLimits.Truncate(error),
                StackTrace = stackTrace,
                Result = result,
                WaitsFor = [],
                EndedAt = Now,
            }
        );
        _records.Rewrite();
        _host.OnCommitted(ReportEnd);
        if (_status.Parent is not { } parent)
        {
            return;
        }

        if (result is { } answer)
        {
            var type = ResponseHead.Join(answer.ContentType, answer.Head);
            Reply(parent, WorkflowInputKind.Result, type, answer.Body);
        }
        else
        {
            var text = _status.Error ?? $"The workflow '{_id}' ended in the state {state}.";
            Reply(parent, WorkflowInputKind.Failure, stackTrace, Encoding.UTF8.GetBytes(text));
        }
    }

    private void ReportEnd()
    {
        _host.Reports.CountEnd(Address, _status.State.ToString());

        // A cancelled workflow has a stack trace only if its code or a compensation has failed.
        if (_status is { State: WorkflowState.Failed } or { StackTrace: not null })
        {
            _host.Reports.LogFailed(
                Address,
                _id,
                $"{Secrets().Mask(_run.Error ?? "")}\n{_status.StackTrace}"
            );
        }
    }

    /// <summary>Returns a stack trace without sensitive values, and within the size limit.</summary>
    private string ToStored(string stackTrace) => StackTraces.Truncate(Secrets().Mask(stackTrace));

    private InvocationSecrets Secrets() =>
        WorkflowMask.SecretsOf(_host.Catalog, Address, WorkflowTimeline.Of(_history ?? []));

    private void ContinueAsNew(ReadOnlyMemory<byte> next)
    {
        _records.RemoveAll();
        _records.AppendWaiting(_cause, HistoryItem.Start(NowMs, next));
        foreach (var unread in _run.Unread)
        {
            _records.AppendWaiting(_cause, unread);
        }

        SendSelf(new WorkflowInput(WorkflowInputKind.Wake), TimeSpan.Zero);
        Put(
            _status with
            {
                State = WorkflowState.Running,
                Error = null,
                Continuations = _status.Continuations + 1,
                LastStep = _run.LastStep,
                WaitsFor = [],
            }
        );
    }
}
