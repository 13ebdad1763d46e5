using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Splitting;

/// <summary>Loads the input of a task for its function, and commits the function's response.</summary>
/// <remarks>A task that <see cref="StageTask.Replaces"/> an output commits nothing.</remarks>
internal sealed class StageInvocation(
    InvocationHost host,
    StageTask task,
    NodeSplitRuns runs,
    CancellationToken ct
) : IDisposable
{
    /// <summary>Size above which a .NET function that can read a stream gets its share as one.</summary>
    private const int LoadedBytesMax = 1 << 20;

    private readonly KvKey _marker = KvKey.FromString(SplitKeys.Marker(task));
    private readonly KvBatch _batch = new();
    private readonly TaskFile _file = new(host, runs.Shuffle, task);
    private readonly ResultWriter? _result =
        task is { Format: RunFormat.Files, Replaces: null } && ResultWriter.Receives(task)
            ? new(host, task)
            : null;
    private ShareStream? _share;
    private EndedTask? _ended;

    /// <summary>Receives the parts of the response. Null if the runtime must collect them.</summary>
    public IResponseSink? Sink => task.Format == RunFormat.Files ? Response : null;

    private StageResponse Response => field ??= new(WriteAsync);

    private long BodyMax => host.Run.Function.Manifest.Limits.Body;

    private MessageOptions Inherited =>
        new()
        {
            Baggage = host.Run.Call.Inherited.Baggage,
            FairnessKey = host.Run.Call.FairnessKey,
        };

    /// <summary>Returns the input. Null if the task has ended without its function.</summary>
    public async ValueTask<LoadedInput?> LoadAsync()
    {
        var value = new ArrayBufferWriter<byte>();
        var marker = await host.GetAsync(_marker, value, ct);
        if (!marker.Found || (marker.Length > 0 && task.Replaces is null))
        {
            return null;
        }

        _batch.RequireRevision(_marker, marker.Number);
        if (task.Replaces is not null)
        {
            host.Run.DiscardsEffects = true;
            _ended = JsonSerializer.Deserialize(value.WrittenSpan, ShuffleJson.Default.EndedTask)!;
            if (_ended.Kept is { } kept)
            {
                await _file.RestoreAsync(kept, ct);
                await ReportRecomputedAsync();
                return null;
            }
        }

        return task is { Format: RunFormat.Files, Step: > 0 }
            ? await LoadShareAsync()
            : await LoadWholeAsync();
    }

    /// <summary>Commits the response with the end of the task, unless the attempt has failed.</summary>
    public async ValueTask<InvocationResult> StoreAsync(InvocationResult result)
    {
        // The function can have caught the exception of a read.
        await ThrowIfShareFailedAsync();
        if (!result.IsCompleted)
        {
            return result;
        }

        if (result.HttpStatus >= 400)
        {
            // The run needs the output of each task, so an error cannot commit.
            return ErrorResponses.ToFailure(host.Run.Call, result);
        }

        if (_share is { Position: 0 } && _share.Length > BodyMax)
        {
            // The function may have looked for its input in the empty payload of its event.
            await FailTooLargeAsync(_share.Length);
            return InvocationResult.Completed();
        }

        var body = BodyOf(result);
        if (task.Format == RunFormat.Values)
        {
            await CommitValuesAsync(body);
            return result;
        }

        await Response.CompleteAsync(body, ct);
        _file.Complete();
        if (task.Replaces is not null)
        {
            await ReportRecomputedAsync();
            return InvocationResult.Completed();
        }

        await CommitResponseAsync();
        return result;
    }

    public void Dispose()
    {
        _share?.Dispose();
        _file.Dispose();
        _result?.Dispose();
    }

    private async ValueTask<LoadedInput?> LoadWholeAsync()
    {
        if (task.Bytes > BodyMax)
        {
            await FailTooLargeAsync(task.Bytes);
            return null;
        }

        if (task.Part is not null)
        {
            var part = await PartLoader.LoadAsync(host, task, ct);
            if (part.Error is null)
            {
                return InputOf(Payload.From(part.Bytes));
            }

            await FailRunAsync(part.Error);
            return null;
        }

        if (await new StoredValues(host, task, _batch, ct).LoadAsync() is { } input)
        {
            return InputOf(Payload.From(input));
        }

        // If the keys are missing because the run is ending, the coordinator ignores the message.
        await FailRunAsync(
            $"The store does not have all of the input's {task.Bytes} bytes. Start the run again."
        );
        return null;
    }

    private async ValueTask<LoadedInput?> LoadShareAsync()
    {
        var sources = await ShareSources.LoadAsync(host, task, ct);
        var traits = host.Run.Function.App.Traits;
        var readsStream =
            traits.StreamReaders.Contains(task.Function)
            && (traits.Kind == InstanceKind.Managed || !host.Run.Call.Function.Gather!.IsGrouped);
        if (sources.Bytes > BodyMax && !readsStream)
        {
            await FailTooLargeAsync(sources.Bytes);
            return null;
        }

        _share = new(runs.Shuffle, task, sources, host.Run.Waiter);
        if (sources.Bytes == 0 && task.Shares > 1)
        {
            await StoreAsync(InvocationResult.Completed());
            return null;
        }

        // The traits of a guest show only that it can read a stream, and not that it does.
        var isCertain = readsStream && traits.Kind == InstanceKind.Managed;
        if (sources.Bytes > BodyMax || (isCertain && sources.Bytes > LoadedBytesMax))
        {
            var reader = PipeReader.Create(_share, new(bufferSize: ShuffleFile.BlockBytesMax));
            return InputOf(Payload.From(reader)) with { Stream = _share };
        }

        try
        {
            return InputOf(Payload.From(await _share.ReadAllAsync(ct)));
        }
        catch (InvocationRefusedException)
        {
            await ThrowIfShareFailedAsync();
            throw;
        }
    }

    private LoadedInput InputOf(Payload payload)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{task.Run.Name}/{task.Number}");
        return new(Encoding.UTF8.GetBytes(name), payload);
    }

    private async ValueTask ThrowIfShareFailedAsync()
    {
        if (_share?.Failure is not { } failure)
        {
            return;
        }

        var store = OpenStore();
        if (_share.Failed is { } cursor)
        {
            new LossReport(runs.Shuffle, store, task, Inherited).Start(cursor);
        }
        else if (
            (await store.ReadAsync(task.Run.Name, ct)).Run is not { IsActive: true } run
            || run.Id != task.Run
        )
        {
            throw new InvocationRefusedException(
                InvocationStatus.Unavailable,
                "The run has ended."
            );
        }

        throw failure;
    }

    private ValueTask WriteAsync(ReadOnlyMemory<byte> part, CancellationToken cancellation)
    {
        if (task.Next is not null)
        {
            _file.Write(part.Span);
        }

        return _result?.WriteAsync(part, cancellation) ?? default;
    }

    private ReadOnlyMemory<byte> BodyOf(in InvocationResult result)
    {
        if (
            !host.Run.Function.App.Traits.ReturnsJson
            || result.Body.IsEmpty
            || !Serialization.JsonSyntax.IsJsonType(result.ContentType ?? "")
        )
        {
            return result.Body;
        }

        using var json = JsonDocument.Parse(result.Body);
        return json.RootElement.ValueKind switch
        {
            JsonValueKind.String => Encoding.UTF8.GetBytes(json.RootElement.GetString()!),
            JsonValueKind.Null => default,
            _ => result.Body,
        };
    }

    private async ValueTask CommitResponseAsync()
    {
        // A recomputation could give the next function other lines than the output key has.
        var kept = task.Output is not null || KeptOutput.IsNeeded(host.Run) ? _file.File : null;
        if (kept is not null)
        {
            await _file.KeepAsync(_batch, ct);
        }

        var report = Done() with
        {
            Result = _result is null ? null : await _result.CompleteAsync(_batch, ct),
            ShareBytes = _file.ShareBytes,
            Report = _file.File is null ? null : _file.Report,
        };
        await CommitAsync(report, kept);
    }

    private async ValueTask CommitValuesAsync(ReadOnlyMemory<byte> response)
    {
        if (task is { Next: null, Output: null } && !response.IsEmpty)
        {
            await FailRunAsync(
                "Nothing receives the function's response. Add a function that gathers it, or an output."
            );
            return;
        }

        var values = new StoredValues(host, task, _batch, ct);
        if (task.Output is { } output)
        {
            await values.AddOutputAsync(KvKey.FromString(output), response);
        }

        var shareBytes = task.Next is { } next ? values.AddShares(next, response.Span) : null;
        await CommitAsync(Done() with { ShareBytes = shareBytes }, kept: null);
    }

    private RunMessage Done() =>
        new(RunMessageKind.Done, task.Run) { Slot = task.Slot, Number = task.Number };

    private ValueTask ReportRecomputedAsync()
    {
        var sizes = _file.ShareBytes;
        var report = _file.Report with
        {
            Replaced = task.Replaces,
            Growth =
            [
                .. _ended!.ShareBytes!.Select((first, share) => (sizes?[share] ?? 0) - first),
            ],
        };
        var message = new RunMessage(RunMessageKind.Recomputed, task.Run) { Report = report };
        return OpenStore().SendAsync(message, Inherited, ct);
    }

    private ValueTask FailTooLargeAsync(long bytes)
    {
        var advice = task.SourceSlots is null
            ? "Raise"
            : "A function that reads its share as a stream has no limit. "
                + "Raise the number of shares if it has many keys, or";
        return FailRunAsync(
            $"The input has {bytes} bytes; expected at most {BodyMax}. {advice} 'limits: body'."
        );
    }

    private ValueTask FailRunAsync(string error) =>
        task.Replaces is null
            ? CommitAsync(RunMessage.Failed(task, error), kept: null)
            : OpenStore().SendAsync(RunMessage.Failed(task, error), Inherited, ct);

    private async ValueTask CommitAsync(RunMessage report, ShuffleFile? kept)
    {
        var ended = new EndedTask(task, _share?.Length == 0, _file.ShareBytes, kept);
        _batch.SetRecord(_marker, ended, ShuffleJson.Default.EndedTask);
        if (!(await host.CommitAsync(report.AddTo(_batch), ct)).IsCommitted)
        {
            // The next attempt reads from the marker whether the task is still needed.
            throw new InvocationRefusedException(
                InvocationStatus.Unavailable,
                "The run has ended, or the input has changed, while the function was running."
            );
        }
    }

    private RunStore OpenStore()
    {
        var app = host.Run.Function.App;
        var store = runs.StoreOf(app, app.Manifest.Find(task.Run.Function)!, task.Run.Tenant);
        store.IsForEvent = true;
        return store;
    }
}
