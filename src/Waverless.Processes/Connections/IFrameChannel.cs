using System.Net.Sockets;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Connections;

/// <summary>
/// Exchanges frames with an app's process. If the process does not use the process protocol, the
/// implementation translates the frames. Writing is thread-safe, but reading is not.
/// </summary>
internal interface IFrameChannel : IDisposable
{
    /// <summary>Maximum length of a received frame in bytes.</summary>
    int FrameBytesMax { set; }

    /// <summary>
    /// Returns the next frame if it has arrived. Null if <see cref="FillAsync"/> must be called
    /// first.
    /// </summary>
    /// <exception cref="ProtocolException">The frame is too long or invalid.</exception>
    Frame? Take();

    /// <summary>
    /// Waits for more data. Returns false if the other side has closed the connection.
    /// </summary>
    /// <exception cref="SocketException">The connection has failed.</exception>
    ValueTask<bool> FillAsync(CancellationToken ct);

    /// <summary>Queues a frame for sending.</summary>
    /// <param name="frame">Frame to send. It is serialized before the method returns.</param>
    /// <param name="isOneOfMany">
    /// Whether other callers are likely to write soon. The frame may then wait for them.
    /// </param>
    /// <returns>
    /// False if the frame was not sent, because it is too long or the process does not support it.
    /// </returns>
    bool Write(Frame frame, bool isOneOfMany = false);

    /// <summary>
    /// Signals that a caller is about to resume and will probably write a frame. The channel may
    /// delay queued frames to send them together with that frame. Call <see cref="OnWriterResumed"/> once for
    /// each call to this method.
    /// </summary>
    void ExpectWriter();

    /// <summary>
    /// Signals that a caller that was announced with <c>ExpectWriter</c> has resumed.
    /// </summary>
    void OnWriterResumed();

    /// <summary>
    /// Returns a task that completes when all queued frames have been sent or the connection has
    /// ended.
    /// </summary>
    Task FlushAsync();
}
