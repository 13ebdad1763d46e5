using System.Collections.Concurrent;
using System.Net.Sockets;
using Waverless.Processes.Connections;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Support;

/// <summary>Records the frames for a simulated process.</summary>
internal sealed class RecordingChannel : IFrameChannel
{
    public ConcurrentQueue<Frame> Written { get; } = new();

    /// <summary>Creates a connection to the simulated process.</summary>
    public ProcessConnection Connect() =>
        new(new Socket(AddressFamily.Unix, SocketType.Stream, 0), default, (_, _, _, _) => this);

    public int FrameBytesMax
    {
        set { }
    }

    /// <summary>Frames that the simulated process sends.</summary>
    public Queue<Frame> Said { get; } = new();

    public Frame? Take() => Said.TryDequeue(out var frame) ? frame : null;

    public ValueTask<bool> FillAsync(CancellationToken ct) => new(false);

    public bool Write(Frame frame, bool isOneOfMany)
    {
        Written.Enqueue(frame);
        return true;
    }

    public void ExpectWriter() { }

    public void OnWriterResumed() { }

    public Task FlushAsync() => Task.CompletedTask;

    public void Dispose() { }
}
