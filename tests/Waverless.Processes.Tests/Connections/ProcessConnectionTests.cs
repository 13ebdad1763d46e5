using Waverless.Contracts.Runtime;
using Waverless.Processes.Support;

namespace Waverless.Processes.Connections;

public sealed class ProcessConnectionTests
{
    [Fact]
    public async Task A_process_is_idle_since_the_end_of_its_last_call()
    {
        using var connection = new RecordingChannel().Connect();
        var running = connection.Begin("tested", new TestHost());
        await Task.Delay(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);

        connection.End(running);

        Assert.True(connection.IdleDuration < TimeSpan.FromSeconds(1));
    }
}
