using Waverless.Contracts.Runtime;
using Waverless.Processes.Support;

namespace Waverless.Processes.Connections;

public sealed class ProcessConnectionTests
{
    [FullRunFact]
    public async Task Idle_time_is_measured_from_the_end_of_the_last_call()
    {
        using var connection = new RecordingChannel().Connect();
        var running = connection.Begin("tested", new TestHost());
        await Task.Delay(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);

        connection.End(running);

        Assert.True(connection.IdleDuration < TimeSpan.FromSeconds(1));
    }
}
