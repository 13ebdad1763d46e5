using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>The file of one attempt of a task, which is created with the first byte.</summary>
/// <remarks>A full disk uses an attempt, so that a run that does not fit ends and frees the space.</remarks>
internal sealed class TaskFile(InvocationHost host, NodeShuffle shuffle, StageTask task)
    : IDisposable
{
    private ShuffleWriter? _writer;

    /// <summary>Null for an empty response, and before <see cref="Complete"/>.</summary>
    public ShuffleFile? File { get; private set; }

    /// <summary>Size of each share. Null for an empty response.</summary>
    public long[]? ShareBytes => _writer?.ShareBytes;

    public OutputReport Report =>
        new(
            task.Step,
            task.Function,
            File is null ? [] : [new(task.Number, task.Slot, shuffle.Self.Value, File)]
        );

    public void Write(ReadOnlySpan<byte> lines)
    {
        try
        {
            if (_writer is null && !lines.IsEmpty)
            {
                var (name, content) = Create();
                _writer = new(name, content, task.Next!.Total!.Value);
            }

            _writer?.Write(lines);
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            throw Refusal(failure.Message);
        }
    }

    public void Complete()
    {
        try
        {
            File = _writer?.Complete();
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            throw Refusal(failure.Message);
        }
    }

    /// <summary>Adds a copy of the complete file to the task's commit.</summary>
    public async ValueTask KeepAsync(KvBatch batch, CancellationToken ct)
    {
        try
        {
            await using var content =
                shuffle.Files.OpenRead(task.Run.Token, File!.Name)
                ?? throw Refusal("The file was deleted.");
            await new KeptOutput(host, task, ct).AddAsync(batch, content);
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            throw Refusal(failure.Message);
        }
    }

    /// <summary>Creates the file from the copy that the task has committed.</summary>
    public async ValueTask RestoreAsync(ShuffleFile kept, CancellationToken ct)
    {
        try
        {
            var (name, created) = Create();
            await using var content = created;
            var expected = kept.Table + (task.Next!.Total!.Value * ShuffleFile.Block.Bytes);
            File =
                await new KeptOutput(host, task, ct).CopyToAsync(content) == expected
                    ? kept with
                    {
                        Name = name,
                    }
                    : throw new InvocationRefusedException(
                        InvocationStatus.Failed,
                        "The output and its stored copy are lost. Start the run again."
                    );
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            throw Refusal(failure.Message);
        }
    }

    public void Dispose() => _writer?.Dispose();

    private static bool IsOfDisk(Exception failure) =>
        failure is IOException or UnauthorizedAccessException;

    private (string Name, Stream Content) Create()
    {
        var record = host.ToStored(SplitKeys.Record(task.Run.Function, task.Run.Name));
        return shuffle.Create(task.Run.Token, new(host.Run.Call.Address.App, record.ToString()));
    }

    private InvocationRefusedException Refusal(string reason) =>
        new(
            InvocationStatus.Failed,
            $"Node {shuffle.Self} could not write the response to the folder 'scratch' of its data folder. "
                + $"Check that the disk has room for the function's output. {reason}"
        );
}
