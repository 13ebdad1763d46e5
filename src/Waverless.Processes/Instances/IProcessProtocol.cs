using System.Net.Sockets;
using Waverless.Apps;
using Waverless.Processes.Connections;
using Waverless.Processes.Starting;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Instances;

/// <summary>Protocol between the node and the processes of an app. Thread-safe.</summary>
internal interface IProcessProtocol
{
    /// <summary>Returns the values that a new process must send in its first frame.</summary>
    ProcessHandshake CreateHandshake(string app, AppManifest manifest);

    /// <summary>Adds the connection settings to the command that starts a process.</summary>
    /// <param name="plan">Command that starts the process.</param>
    /// <param name="socket">Path of the socket on which the node waits for the process.</param>
    /// <param name="secret">
    /// Secret that the process must send. Null if the protocol has none.
    /// </param>
    StartPlan Configure(StartPlan plan, string socket, string? secret);

    /// <inheritdoc cref="OpenChannel"/>
    IFrameChannel Open(Socket socket, FrameLimits limits, Action<string> broken, Action<Frame> say);
}
