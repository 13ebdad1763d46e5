using System.Net.Sockets;
using Waverless.Apps;
using Waverless.Processes.Connections;
using Waverless.Processes.Instances;
using Waverless.Processes.Starting;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Original;

/// <summary>Protocol of apps that use the library of the original Waverless.</summary>
internal sealed class OriginalProtocol : IProcessProtocol
{
    /// <summary>
    /// Returns a handshake that expects only the app's name. The original Waverless library sends
    /// neither a secret nor a list of functions.
    /// </summary>
    public ProcessHandshake CreateHandshake(string app, AppManifest manifest) =>
        new(app, null, [], false);

    public StartPlan Configure(StartPlan plan, string socket, string? secret) =>
        plan with
        {
            Arguments = [.. plan.Arguments, $"--agentSock={socket}", $"--appName={plan.App}"],
        };

    public IFrameChannel Open(
        Socket socket,
        FrameLimits limits,
        Action<string> broken,
        Action<Frame> say
    ) => new OriginalChannel(socket, limits, broken, say);
}
