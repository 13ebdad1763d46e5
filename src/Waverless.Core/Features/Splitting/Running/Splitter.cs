using System.Globalization;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Starts runs, and stores the parts of their inputs in the partitions of their slots.</summary>
/// <param name="store">The runs of the function.</param>
/// <param name="options">The context that the tasks inherit.</param>
internal sealed class Splitter(RunStore store, MessageOptions options)
{
    /// <summary>Time after which the run of an upload fails if its node no longer renews the lease.</summary>
    public static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(30);

    private const int CommitsInFlightMax = 4;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    /// <summary>Splits an input that can be read only once. Any failure fails the run.</summary>
    /// <exception cref="InvocationRefusedException">The run has not started, or has failed.</exception>
    public async ValueTask<RunRecord> SplitUploadAsync(
        Stream input,
        string? name,
        CancellationToken ct
    )
    {
        var run = store.Create(name, source: null);
        var lease = KvKey.FromString(SplitKeys.Lease(run.Id));
        if (!await store.TryAddAsync(run, new KvBatch().Set(lease, [], LeaseDuration), ct))
        {
            throw new InvocationRefusedException(
                InvocationStatus.Conflict,
                $"The run '{run.Id.Name}' has not ended. Wait for its end, cancel it, or use another name."
            );
        }

        try
        {
            var received = await StorePartsAsync(run, input, ct);
            var last = received?.AddTo(
                new KvBatch().RequirePresent(lease).Set(lease, []),
                OptionsOf(run.Id)
            );
            if (last is not null && await store.TryCommitAsync(last, ct))
            {
                run.SetInput(received!);
                return run;
            }
        }
        catch (Exception failure)
        {
            await TryFailAsync(
                run,
                failure is InvocationRefusedException
                    ? failure.Message
                    : $"The input was cut: {failure.Message}"
            );
            throw;
        }

        await CleanLateAsync(run, ct);
        var (ended, _) = await store.ReadAsync(run.Id.Name, ct);
        return ended?.Id == run.Id ? ended : run;
    }

    /// <summary>Splits a stored value. After an interruption, another call continues the run.</summary>
    /// <param name="value">The value. Null if its key has been deleted.</param>
    /// <param name="name">Name of the run.</param>
    /// <param name="ct">Interrupts the call.</param>
    /// <returns>False if the call must be repeated after an earlier run with this name has ended.</returns>
    public async ValueTask<bool> TrySplitValueAsync(
        KvBlobReader? value,
        string name,
        CancellationToken ct
    )
    {
        var split = store.Function.Split!;
        var source = string.Create(
            CultureInfo.InvariantCulture,
            $"{value?.Number}/{value?.Length}/{split.Size}/{split.RecordSize}/{split.Delimiter}"
        );
        var (run, _) = await store.ReadAsync(name, ct);
        if (run?.Source != source)
        {
            if (run is { State: SplitRunState.Receiving, Source: not null })
            {
                await FailAsync(
                    run,
                    "The value or the settings of 'split' changed while the value was being split.",
                    ct
                );
            }

            run = store.Create(name, source);
            if (value is null || !await store.TryAddAsync(run, new(), ct))
            {
                return value is null;
            }
        }

        if (run.State != SplitRunState.Receiving)
        {
            return true;
        }

        try
        {
            var received = await StorePartsAsync(run, value!.AsStream(), ct);
            if (received is null)
            {
                await CleanLateAsync(run, ct);
            }
            else
            {
                await store.SendAsync(received, OptionsOf(run.Id), ct);
            }
        }
        catch (InvocationRefusedException refused) when (!IsTemporary(refused.Status))
        {
            await FailAsync(run, refused.Message, ct);
        }

        return true;
    }

    private static bool IsTemporary(InvocationStatus status) =>
        status
            is InvocationStatus.Unavailable
                or InvocationStatus.Overloaded
                or InvocationStatus.NodeLost
                or InvocationStatus.StorageFailed;

    /// <summary>Returns the message that completes the input. Null if the run has ended meanwhile.</summary>
    private async ValueTask<RunMessage?> StorePartsAsync(
        RunRecord run,
        Stream input,
        CancellationToken ct
    )
    {
        using var receiving = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var watching = WatchAsync(run, receiving);
        var reader = new PartReader(input, store.Function.Split!);
        var commits = new Queue<Task>();
        var parts = 0;
        try
        {
            while (await reader.ReadAsync(receiving.Token) is { IsEmpty: false } part)
            {
                var task = run.TaskOf(0, parts++, part.Length);
                commits.Enqueue(
                    store.TryCommitAsync(BatchOf(task, part.Span), receiving.Token).AsTask()
                );
                if (commits.Count == CommitsInFlightMax)
                {
                    await commits.Dequeue();
                }
            }

            while (commits.TryDequeue(out var commit))
            {
                await commit;
            }

            return new(RunMessageKind.Received, run.Id)
            {
                Parts = parts,
                InputBytes = reader.Offset,
            };
        }
        catch (OperationCanceledException)
            when (receiving.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            return null;
        }
        finally
        {
            // The run's cleanup must come after the last commit of a part.
            receiving.Cancel();
            foreach (var pending in commits.Append(watching))
            {
                await pending.ConfigureAwait(
                    ConfigureAwaitOptions.ContinueOnCapturedContext
                        | ConfigureAwaitOptions.SuppressThrowing
                );
            }
        }
    }

    // With its own fairness key, a small run does not wait behind a large one. All steps inherit the key.
    private MessageOptions OptionsOf(RunId run) =>
        options with
        {
            FairnessKey = options.FairnessKey ?? run.Name,
        };

    private KvBatch BatchOf(StageTask task, ReadOnlySpan<byte> part)
    {
        var batch = task.AddTo(new(), OptionsOf(task.Run));
        batch.AddInput(
            SplitKeys.Input(task.Run, task.Slot, task.Function, task.Number),
            task.Number,
            part,
            store.ValueBytesMax
        );
        return batch;
    }

    /// <summary>Cancels the reading of the input when the run ends.</summary>
    private async Task WatchAsync(RunRecord run, CancellationTokenSource receiving)
    {
        var ct = receiving.Token;
        do
        {
            await Task.Delay(CheckInterval, store.Delays, ct);
        } while (await MayContinueAsync(run, ct));

        receiving.Cancel();
    }

    private async ValueTask<bool> MayContinueAsync(RunRecord run, CancellationToken ct)
    {
        try
        {
            if (run.Source is not null)
            {
                return (await store.ReadAsync(run.Id.Name, ct)).Run?.IsActive == true;
            }

            var lease = KvKey.FromString(SplitKeys.Lease(run.Id));
            return await store.TryCommitAsync(
                new KvBatch().RequirePresent(lease).Set(lease, [], LeaseDuration),
                ct
            );
        }
        catch (InvocationRefusedException)
        {
            // The commit that completes the input needs the same partition, and reports the failure.
            return true;
        }
    }

    /// <summary>Removes the parts that were stored before this node noticed the end of the run.</summary>
    private async ValueTask CleanLateAsync(RunRecord run, CancellationToken ct)
    {
        var batch = new KvBatch();
        for (var slot = 0; slot < SplitKeys.PartSlots; slot++)
        {
            new RunMessage(RunMessageKind.CleanLate, run.Id) { Slot = slot }.AddTo(batch, options);
        }

        await store.TryCommitAsync(batch, ct);
    }

    private ValueTask FailAsync(RunRecord run, string error, CancellationToken ct) =>
        store.SendAsync(new(RunMessageKind.Failed, run.Id) { Failure = new(error) }, options, ct);

    private async ValueTask TryFailAsync(RunRecord run, string error)
    {
        using var timeout = new CancellationTokenSource(CheckInterval, store.Delays);
        try
        {
            await FailAsync(run, error, timeout.Token);
        }
        catch (Exception failure)
            when (failure is InvocationRefusedException or OperationCanceledException)
        {
            // The run fails when its lease expires.
        }
    }
}
