using System.Reflection;
using Microsoft.Extensions.Hosting;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Server;

namespace Waverless.Mcp;

/// <summary>Stops a host whose package for tasks belongs to another version of the protocol's SDK.</summary>
/// <remarks>That package uses API that changes in minor versions, but NuGet only warns.</remarks>
internal sealed class SdkCheck : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        Verify(typeof(McpServer).Assembly.GetName(), typeof(IMcpTaskStore).Assembly.GetName());
        return Task.CompletedTask;
    }

    public static void Verify(AssemblyName core, AssemblyName tasks)
    {
        if (core.Version!.ToString(2) != tasks.Version!.ToString(2))
        {
            throw new InvalidOperationException(
                $"WithWaverlessTasks() cannot use {tasks.Name} {tasks.Version.ToString(3)} with "
                    + $"{core.Name} {core.Version.ToString(3)}. Reference the same version of all "
                    + "ModelContextProtocol packages, or call WithWaverlessTools()."
            );
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
