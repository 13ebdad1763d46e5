using System.Collections.Concurrent;
using System.Text;
using Npgsql;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using Waverless.Connectors.Support;
using Waverless.SampleProcesses;

namespace Waverless.Connectors.RabbitMq;

public sealed class KillTests
{
    private const int Keys = 8;

    [DeepRunFact]
    [Alone]
    [ExpectsLog(
        Faults.Functions | Faults.Store | Faults.Peers | Faults.Database,
        LogId.SourceFailed,
        LogId.CheckpointFailed
    )]
    public async Task Kills_of_host_broker_and_database_neither_lose_nor_repeat_nor_reorder_effects()
    {
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        var (perPhase, sent) = (DeepRun.Choose(300, 3_000), 0);
        await using var broker = new RabbitServer();
        var channel = await broker.OpenAsync();
        await channel.DeclareAsync("crash-in", isOrdered: true);
        await channel.DeclareAsync("crash-out");
        using var database = PostgresServer.Start();
        await QueryAsync("CREATE TABLE booked (position bigserial, number int)");
        var host = await StartAsync();
        try
        {
            for (var round = 0; round < DeepRun.Choose(1, 5); round++)
            {
                await InterruptAsync(async () =>
                {
                    await host.KillAsync();
                    await host.DisposeAsync();
                    host = await StartAsync();
                });
                await InterruptAsync(async () =>
                {
                    await broker.KillAsync();
                    await broker.StartAgainAsync();
                    channel = await broker.OpenAsync();
                });
                await InterruptAsync(async () =>
                {
                    database.Stop();
                    await SendAsync();
                    await Task.Delay(TimeSpan.FromSeconds(8));
                    database.StartAgain();
                });
            }

            // The consumer hides exceptions, so messages are parsed later.
            var published = new ConcurrentDictionary<(string? Id, string Body), bool>();
            var consumer = new AsyncEventingBasicConsumer(channel);
            consumer.ReceivedAsync += (_, message) =>
            {
                var body = Encoding.UTF8.GetString(message.Body.Span);
                published[(message.BasicProperties.MessageId, body)] = true;
                return Task.CompletedTask;
            };
            await channel.BasicConsumeAsync(
                "crash-out",
                autoAck: true,
                consumer,
                TestContext.Current.CancellationToken
            );
            while (published.Count is var count && count < sent)
            {
                await Eventually.HoldsAsync(() => published.Count > count, () => host.Output);
            }

            var rows = await QueryAsync("SELECT number FROM booked ORDER BY position");
            Assert.Equal(Enumerable.Range(0, sent), rows.Order());
            Assert.All(
                rows.GroupBy(number => number % Keys),
                own => Assert.Equal(own.Order(), own)
            );
            Assert.Equal(
                sent,
                published.Keys.Select(one => one.Id).OfType<string>().Distinct().Count()
            );
            Assert.Equal(
                Enumerable.Range(0, sent),
                published.Keys.Select(one => int.Parse(one.Body, provider: null)).Order()
            );
        }
        finally
        {
            await host.DisposeAsync();
        }

        async Task<ChildProcess> StartAsync()
        {
            var started = ChildProcess.Start(
                "Waverless.ConnectorNode",
                $"--Database={database.ConnectionString}",
                $"--Broker={broker.Address}"
            );
            await started.WaitForLineAsync("ready ");
            return started;
        }

        async Task SendAsync()
        {
            List<Task> confirms = [];
            for (var end = sent + perPhase; sent < end; sent++)
            {
                confirms.Add(
                    channel.SendAsync(
                        "crash-in",
                        $"{sent}",
                        $"{sent}",
                        ("ordering-key", sent % Keys)
                    )
                );
            }

            await Task.WhenAll(confirms);
        }

        // The fault occurs as soon as the host has begun with a new phase of messages.
        async Task InterruptAsync(Func<Task> fault)
        {
            var before = sent;
            await SendAsync();
            await Eventually.HoldsAsync(
                async () =>
                    await QueryAsync("SELECT count(*)::int FROM booked") is [var count]
                    && count > before,
                () => host.Output
            );
            await fault();
        }

        async Task<List<int>> QueryAsync(string sql)
        {
            await using var connection = new NpgsqlConnection(
                $"{database.ConnectionString};Pooling=false"
            );
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand(sql, connection);
            await using var reader = await command.ExecuteReaderAsync();
            List<int> numbers = [];
            while (await reader.ReadAsync())
            {
                numbers.Add(reader.GetInt32(0));
            }

            return numbers;
        }
    }
}
