using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;

namespace Waverless.Cli.Terminals;

/// <summary>
/// Standard output that detects when the reading program, such as <c>head</c>, closes the pipe. The
/// .NET console ignores a closed pipe, so a streaming command would otherwise never exit.
/// </summary>
/// <param name="pipe">The pipe to the other program.</param>
internal sealed class PipedOutput(Stream pipe) : Stream
{
    private const int StandardOutput = 1;
    private readonly CancellationTokenSource _closed = new();

    /// <summary>
    /// Cancelled when the program that reads the output has closed the pipe. Later output is
    /// discarded.
    /// </summary>
    public CancellationToken Closed => _closed.Token;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Returns the standard output of this process. Null if it is not a pipe.</summary>
    public static PipedOutput? OfProcess()
    {
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected)
        {
            return null;
        }

        try
        {
            var handle = new SafePipeHandle(StandardOutput, ownsHandle: false);
            return new PipedOutput(new AnonymousPipeClientStream(PipeDirection.Out, handle));
        }
        catch (Exception e) when (e is IOException or ArgumentException)
        {
            return null;
        }
    }

    public override void Write(byte[] buffer, int offset, int count) =>
        Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        try
        {
            if (!_closed.IsCancellationRequested)
            {
                pipe.Write(buffer);
            }
        }
        catch (IOException)
        {
            _closed.Cancel();
        }
    }

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            pipe.Dispose();
            _closed.Dispose();
        }

        base.Dispose(disposing);
    }
}
