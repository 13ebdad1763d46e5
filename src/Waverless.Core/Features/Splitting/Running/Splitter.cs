using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Starts uploads, and keeps a run informed while its input is being split.</summary>
/// <param name="store">The runs of the function.</param>
/// <param name="options">The context that the tasks inherit.</param>
internal sealed class Splitter(RunStore store, MessageOptions options)
{
    public const string UpdateIsRunning =
        "No run can start while a host of release 1.4.0 is running. Finish the update of all hosts.";

    /// <summary>Time after which the run of an upload fails if its node no longer renews the lease.</summary>
    public static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    public static InvocationRefusedException NameInUse(RunRecord run) =>
        new(
            InvocationStatus.Conflict,
            $"The run '{run.Id.Name}' has not ended. Wait for its end, cancel it, or use another name."
        );

    /// <summary>Returns the record of a new run, which is not yet stored.</summary>
    /// <exception cref="InvocationRefusedException">An update is running.</exception>
    public RunRecord Create(string? name, string? source, string? parameters)
    {
        if (store.HasEarlierRelease)
        {
            throw new InvocationRefusedException(InvocationStatus.Unavailable, UpdateIsRunning);
        }

        var run = store.Create(name, source);
        run.Parameters = parameters;
        return run;
    }

    /// <summary>Splits an input that can be read only once. Any failure fails the run.</summary>
    /// <exception cref="InvocationRefusedException">The run has not started, or has failed.</exception>
    public async ValueTask<RunRecord> SplitUploadAsync(
        IAsyncEnumerable<InputSource> input,
        string? name,
        string? parameters,
        CancellationToken ct
    )
    {
        var run = Create(name, source: null, parameters);
        var lease = KvKey.FromString(SplitKeys.Lease(run.Id));
        if (!await store.TryAddAsync(run, new KvBatch().Set(lease, [], LeaseDuration), ct))
        {
            throw NameInUse(run);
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

    /// <summary>Splits a stored input. After an exception, another call continues the run.</summary>
    public async ValueTask SplitStoredAsync(
        RunRecord run,
        IAsyncEnumerable<InputSource> input,
        CancellationToken ct
    )
    {
        try
        {
            var received = await StorePartsAsync(run, input, ct);
            if (received is null)
            {
                await CleanLateAsync(run, ct);
            }
            else
            {
                await store.SendAsync(received, OptionsOf(run.Id), ct);
            }
        }
        catch (InvocationRefusedException refused) when (!refused.IsTemporary())
        {
            await FailAsync(run, refused.Message, ct);
        }
        catch (IOException failure)
        {
            throw InputStores.Interrupted(failure);
        }
    }

    public ValueTask FailAsync(RunRecord run, string error, CancellationToken ct) =>
        store.SendAsync(new(RunMessageKind.Failed, run.Id) { Failure = new(error) }, options, ct);

    /// <summary>Returns the message that completes the input. Null if the run has ended meanwhile.</summary>
    private async ValueTask<RunMessage?> StorePartsAsync(
        RunRecord run,
        IAsyncEnumerable<InputSource> input,
        CancellationToken ct
    )
    {
        using var receiving = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var watching = WatchAsync(run, receiving);
        var parts = new PartWriter(store, run, OptionsOf(run.Id), receiving.Token);
        try
        {
            await foreach (var source in input.WithCancellation(receiving.Token))
            {
                await parts.WriteAsync(source);
            }

            return await parts.CompleteAsync();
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
            foreach (var pending in parts.Pending.Append(watching))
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
                var (latest, _) = await store.ReadAsync(run.Id.Name, ct);
                return latest?.Id == run.Id && latest.IsActive;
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
