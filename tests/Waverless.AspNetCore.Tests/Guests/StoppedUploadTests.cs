using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.AspNetCore.Extending;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Guests;

public sealed class StoppedUploadTests
{
    [FullRunFact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_stopping_node_ends_an_upload_that_is_still_compiling()
    {
        var compiled = new TaskCompletionSource();
        var runtime = new OwnRuntime();
        await using (
            var node = await WebNode.StartAsync(waverless => waverless.AddRuntime(runtime))
        )
        {
            var lifetime = node.Services.GetRequiredService<IHostApplicationLifetime>();
            runtime.Load = _ =>
            {
                lifetime.StopApplication();
                return compiled.Task;
            };

            Assert.Matches(
                "The node is stopping.*'app'",
                await OwnRuntime.UploadAsync(node.Client, OwnRuntime.Package())
            );
        }

        compiled.SetResult();
    }
}
