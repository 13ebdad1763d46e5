using System.Net.Sockets;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Connections;

/// <summary>Creates the channel of a connection.</summary>
/// <param name="socket">Socket of the connection.</param>
/// <param name="limits">Limits of the connection.</param>
/// <param name="broken">Called with the reason when the channel can no longer send.</param>
/// <param name="say">
/// Receives frames that the channel generates on behalf of the process.
/// </param>
internal delegate IFrameChannel OpenChannel(
    Socket socket,
    FrameLimits limits,
    Action<string> broken,
    Action<Frame> say
);
