using Waverless.Transport.Protocol;

namespace Waverless.Transport.Lanes;

/// <summary>Processes the frames of a channel in order.</summary>
internal interface IFrameSink
{
    /// <summary>Called when data has arrived, even if it is only part of a frame.</summary>
    void OnReceived();

    /// <summary>
    /// Processes a frame. The next frame is read after the returned task has completed. The memory
    /// of the frame is valid until then.
    /// </summary>
    ValueTask OnFrameAsync(Frame frame);

    /// <summary>
    /// Called when all received frames have been processed, for example to send collected replies.
    /// </summary>
    ValueTask OnIdleAsync();
}
