using Waverless.Concurrency;

namespace Waverless.Flow;

/// <summary>
/// Sends the reports of a node's buckets to the ledger, one request at a time. The caller holds the
/// limiter's lock.
/// </summary>
internal sealed class CreditClient
{
    /// <summary>Number of buckets in one request.</summary>
    public const int ReportsMax = 256;

    private const string Subject = "named limits";

    private readonly Limiter _limiter;
    private readonly LimitParts _parts;
    private readonly BucketAlarms _alarms;
    private readonly Queue<LimitBucket> _totals = new();
    private readonly Queue<LimitBucket> _keys = new();
    private TaskCompletionSource? _stopped;
    private LedgerTime _replied;
    private long _repliedAt;
    private long _sequence;
    private long _failingSince;
    private bool _isSending;
    private bool _hasWarned;

    public CreditClient(Limiter limiter)
    {
        (_limiter, _parts) = (limiter, limiter.Parts);
        _alarms = new BucketAlarms(_parts, Send);
    }

    /// <summary>Returns a lower bound of the ledger's time, if clocks drift by up to 0.01 %.</summary>
    public LedgerTime EstimateTime(long now) =>
        new(_replied.Term, _replied.Ticks + (now - _repliedAt) - ((now - _repliedAt) / 10_000));

    public void Schedule(LimitBucket bucket, long at, long now)
    {
        if (at <= now)
        {
            Send(bucket);
        }
        else
        {
            _alarms.Set(bucket, at);
        }
    }

    /// <summary>Adds a bucket to the next request.</summary>
    public void Send(LimitBucket bucket)
    {
        if (bucket.Credit is not { IsQueued: false } credit || _stopped is not null)
        {
            return;
        }

        (credit.IsQueued, credit.IsActive) = (true, true);
        (bucket.Key is null ? _totals : _keys).Enqueue(bucket);
        if (!_isSending)
        {
            _isSending = true;
            _parts.Tasks.Start(RunAsync);
        }
    }

    /// <summary>Returns all credit. Credit that cannot be returned expires.</summary>
    public async Task StopAsync(IEnumerable<LimitBucket> buckets)
    {
        _alarms.Stop();
        foreach (var bucket in buckets.Where(bucket => bucket.Credit is { IsActive: true }))
        {
            Send(bucket);
        }

        _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            var sent = _isSending ? _stopped.Task : Task.CompletedTask;
            await sent.WithinAsync(CreditTimes.RequestTimeout, _parts.Time);
        }
        catch (TimeoutException late)
        {
            _parts.Tasks.Health.Interrupt(late);
        }
    }

    private async Task RunAsync()
    {
        List<LimitBucket> buckets = [];
        await new BackgroundLoop(
            _parts.Tasks.Delays,
            TimeSpan.FromTicks(CreditTimes.RetryDelay)
        ).RunAsync(async () =>
        {
            if (CreateRequest(buckets, out var sentAt) is not { } request)
            {
                return Round.Done;
            }

            try
            {
                var reply = await (
                    _parts.Peers?.RequestAsync(request) ?? _limiter.Ledger.RequestAsync(request)
                );
                Apply(buckets, reply, sentAt);
                return Round.Again;
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                return Requeue(buckets, failure.Message) ? Round.Retry : Round.Again;
            }
        });
    }

    private CreditRequest? CreateRequest(List<LimitBucket> buckets, out long now)
    {
        lock (_parts.Gate)
        {
            now = _parts.Now;
            buckets.Clear();
            List<CreditReport> reports = [];
            while (
                reports.Count < ReportsMax
                && (_totals.TryDequeue(out var bucket) || _keys.TryDequeue(out bucket))
            )
            {
                _alarms.Clear(bucket);
                bucket.Credit!.IsQueued = false;
                buckets.Add(bucket);
                reports.Add(bucket.Credit.CreateReport(now, _stopped is not null));
            }

            if (reports.Count > 0)
            {
                return new(_parts.BootId, ++_sequence, EstimateTime(now), reports);
            }

            _isSending = false;
            _stopped?.TrySetResult();
            return null;
        }
    }

    private void Apply(List<LimitBucket> buckets, CreditReply reply, long sentAt)
    {
        lock (_parts.Gate)
        {
            var (now, waiters) = (_parts.Now, _limiter.Waiters);
            (_replied, _repliedAt) = (reply.Time, now);
            foreach (var (index, bucket) in buckets.Index())
            {
                var credit = bucket.Credit!;
                if (credit.Apply(reply.Grants[index], _sequence, sentAt, now) is { } next)
                {
                    _alarms.Set(bucket, next);
                }
                else
                {
                    credit.IsActive = credit.IsQueued;
                }

                waiters.Signal(bucket);
                foreach (var call in credit.Calls())
                {
                    if (credit.IsExhaustedSince(call.Since) || bucket.HeldUntil > now)
                    {
                        waiters.Force(call);
                    }
                }

                _limiter.Review(bucket, now);
            }

            if (_hasWarned)
            {
                LimitLog.CreditResumed(_limiter.Logger);
            }

            (_failingSince, _hasWarned) = (0, false);
            _parts.Tasks.Health.Clear(LimitWork.Credit, Subject);
            if (!waiters.TryBeginWake())
            {
                return;
            }
        }

        // The waiters use the credit before the next report can return it.
        _limiter.Waiters.Wake();
    }

    /// <summary>Handles a failed request. Returns false if the node is stopping.</summary>
    private bool Requeue(List<LimitBucket> buckets, string reason)
    {
        lock (_parts.Gate)
        {
            foreach (var bucket in buckets)
            {
                bucket.Credit!.OnFailed();
                Send(bucket);
            }

            _parts.Tasks.Health.Fail(LimitWork.Credit, Subject, reason);
            _failingSince = _failingSince == 0 ? _parts.Now : _failingSince;
            if (!_hasWarned && _parts.Now - _failingSince >= BackgroundHealth.ReportDelay.Ticks)
            {
                _hasWarned = true;
                LimitLog.CreditFailed(_limiter.Logger, reason);
            }

            return _stopped is null;
        }
    }
}
