using System.Diagnostics;
using System.Text;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Waverless.Connectors.Support;

/// <summary>A RabbitMQ server on loopback, which starts when a test first needs it.</summary>
public sealed class RabbitServer : IAsyncDisposable
{
    private readonly int[] _ports = FreePorts.Find(3);
    private readonly Lazy<Task> _started;
    private readonly Lazy<string> _folder = new(() =>
        Directory.CreateTempSubdirectory("rabbit").FullName
    );
    private Process? _names;
    private Process? _server;
    private IConnection? _connection;

    public RabbitServer() => _started = new(StartAgainAsync);

    public string Address => $"amqp://guest:guest@127.0.0.1:{_ports[0]}";

    /// <summary>Starts the server if needed, and opens a channel that waits for confirmations.</summary>
    public async Task<IChannel> OpenAsync()
    {
        Programs.Require("rabbitmq-server");
        await _started.Value;
        return await _connection!.CreateChannelAsync(new(true, true));
    }

    public async Task StartAgainAsync()
    {
        var program = Programs.Require("rabbitmq-server");
        var folder = _folder.Value;
        await File.WriteAllTextAsync(
            Path.Combine(folder, "rabbitmq.conf"),
            $"listeners.tcp.1 = 127.0.0.1:{_ports[0]}\ndistribution.listener.interface = 127.0.0.1\n"
        );
        await File.WriteAllTextAsync(Path.Combine(folder, "plugins"), "[].");
        var bin = Path.GetDirectoryName(program)!;
        _names ??= Run(Path.Combine(bin, "epmd"), "-port", $"{_ports[1]}", "-address", "127.0.0.1");
        _server = Run(program);
        var factory = new ConnectionFactory
        {
            Uri = new(Address),
            AutomaticRecoveryEnabled = false,
        };
        for (var began = Stopwatch.StartNew(); ; await Task.Delay(250))
        {
            try
            {
                _connection = await factory.CreateConnectionAsync();
                return;
            }
            catch (BrokerUnreachableException)
                when (!_server.HasExited && began.Elapsed.TotalMinutes < 3)
            {
                // The server is still starting.
            }
        }

        Process Run(string file, params string[] arguments)
        {
            var start = new ProcessStartInfo(file, arguments)
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment =
                {
                    ["PATH"] = $"{bin}:{Environment.GetEnvironmentVariable("PATH")}",
                    ["HOME"] = folder,
                    ["ERL_EPMD_PORT"] = $"{_ports[1]}",
                    ["ERL_EPMD_ADDRESS"] = "127.0.0.1",
                    ["RABBITMQ_NODENAME"] = "test@localhost",
                    ["RABBITMQ_DIST_PORT"] = $"{_ports[2]}",
                    ["RABBITMQ_CONFIG_FILE"] = Path.Combine(folder, "rabbitmq.conf"),
                    ["RABBITMQ_ENABLED_PLUGINS_FILE"] = Path.Combine(folder, "plugins"),
                    ["RABBITMQ_MNESIA_BASE"] = Path.Combine(folder, "data"),
                    ["RABBITMQ_LOG_BASE"] = Path.Combine(folder, "log"),
                    // Idle schedulers would otherwise spin.
                    ["RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS"] =
                        "+sbwt none +sbwtdcpu none +sbwtdio none",
                },
            };
            var process = Process.Start(start)!;
            process.BeginOutputReadLine();
            process.BeginErrorReadLine();
            return process;
        }
    }

    public async Task KillAsync()
    {
        await EndAsync(_server);
        _server = null;
        if (_connection is not null)
        {
            await _connection.DisposeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        await EndAsync(_names);
        if (_folder.IsValueCreated)
        {
            Directory.Delete(_folder.Value, recursive: true);
        }
    }

    private static async Task EndAsync(Process? process)
    {
        using (process)
        {
            process?.Kill(entireProcessTree: true);
            await (process?.WaitForExitAsync() ?? Task.CompletedTask);
        }
    }
}

internal static class Channels
{
    public static async Task SendAsync(
        this IChannel channel,
        string queue,
        string text,
        string? id = null,
        params (string Name, object? Value)[] headers
    ) =>
        await channel.BasicPublishAsync(
            "",
            queue,
            mandatory: true,
            new BasicProperties
            {
                Persistent = true,
                MessageId = id,
                Headers = headers.ToDictionary(),
            },
            Encoding.UTF8.GetBytes(text)
        );

    public static Task DeclareAsync(this IChannel channel, string queue, bool isOrdered = false)
    {
        var arguments = new Waverless.RabbitMQ.QueueOptions().Arguments;
        if (isOrdered)
        {
            arguments["x-single-active-consumer"] = true;
        }

        return channel.QueueDeclareAsync(queue, true, false, false, arguments);
    }

    public static Task<BasicGetResult> ReceiveAsync(this IChannel channel, string queue) =>
        Eventually.FindAsync(() => channel.BasicGetAsync(queue, autoAck: true));

    public static string? HeaderOf(this BasicGetResult message, string name) =>
        message.BasicProperties.Headers!.TryGetValue(name, out var value)
            ? Encoding.UTF8.GetString((byte[])value!)
            : null;
}
