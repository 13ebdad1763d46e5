using System.Text;

namespace Waverless.Splitting;

/// <summary>An input that waits for more text. Unlike a pipe, it stays on the simulation's thread.</summary>
internal sealed class SlowUpload : MemoryStream
{
    private TaskCompletionSource _changed = new();
    private Exception? _failure;
    private bool _hasEnded;

    public void Send(string text)
    {
        var position = Position;
        Seek(0, SeekOrigin.End);
        Write(Encoding.UTF8.GetBytes(text));
        Position = position;
        _changed.TrySetResult();
    }

    public void End(Exception? failure = null)
    {
        _hasEnded = true;
        _failure = failure;
        _changed.TrySetResult();
    }

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        while (Position == Length && !_hasEnded)
        {
            _changed = new();
            using var cancelled = cancellationToken.Register(() =>
                _changed.TrySetCanceled(cancellationToken)
            );
            await _changed.Task;
        }

        return _failure is null ? Read(buffer.Span) : throw _failure;
    }
}
