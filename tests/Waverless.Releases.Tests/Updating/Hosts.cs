using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Waverless.Releases.Updating;

/// <summary>A cluster of processes on the loopback address.</summary>
/// <param name="database">Connection string for PostgreSQL. Null if the hosts use their own disks.</param>
internal sealed class Hosts(string? database) : IDisposable
{
    public const int Count = 3;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("wv-update-");
    private readonly int[] _ports = FreePorts.Find(Count);
    private readonly Process?[] _processes = new Process?[Count];
    private readonly ConcurrentQueue<string> _log = new();
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false })
    {
        Timeout = TimeSpan.FromSeconds(40),
    };
    private int _requests;

    /// <summary>Starts a Waverless.ReleaseNode, and waits until the host is ready.</summary>
    public async Task StartAsync(int host, string program, params string[] settings)
    {
        var start = new ProcessStartInfo(program, ["serve", .. Settings(host), .. settings])
        {
            WorkingDirectory = _folder.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        var process = Process.Start(start)!;
        _processes[host] = process;
        process.OutputDataReceived += (_, line) => _log.Enqueue($"{host + 1}: {line.Data}");
        process.ErrorDataReceived += (_, line) => _log.Enqueue($"{host + 1}: {line.Data}");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        await Eventually.ReadAsync(
            async () =>
            {
                Assert.False(process.HasExited, $"Host {host + 1} did not start.");
                using var request = new HttpRequestMessage(
                    HttpMethod.Get,
                    $"{Url(host)}/health/ready"
                );
                return await SendAsync(request);
            },
            response => response.Status == HttpStatusCode.OK
        );
    }

    public async Task StopAsync(int host)
    {
        var process = _processes[host]!;
        process.StandardInput.Close();
        await Eventually.HoldsAsync(() => process.HasExited);
        Assert.Equal(0, process.ExitCode);
        _processes[host] = null;
        process.Dispose();
    }

    /// <summary>Sends a request as a load balancer does: to the next host, until one is available.</summary>
    public async Task<string> PostAsync(
        string path,
        string body = "",
        string? key = null,
        HttpStatusCode expected = HttpStatusCode.OK
    )
    {
        var (status, text) = await Eventually.ReadAsync(
            async () =>
            {
                var host = Interlocked.Increment(ref _requests) % Count;
                using var request = new HttpRequestMessage(HttpMethod.Post, $"{Url(host)}/{path}");
                request.Content = new StringContent(body);
                if (key is not null)
                {
                    request.Headers.Add("Idempotency-Key", key);
                }

                return await SendAsync(request);
            },
            response => !IsUnavailable(response.Status)
        );
        Assert.True(status == expected, $"{path} '{body}' returned {status}: {text}");
        return text;
    }

    public void Dispose()
    {
        foreach (var process in _processes.OfType<Process>())
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', _log));
        _client.Dispose();
        _folder.Delete(recursive: true);
    }

    // A call can be lost with a stopping owner, whose keys no other host takes over from its disk.
    private bool IsUnavailable(HttpStatusCode status) =>
        status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout
        || (status is HttpStatusCode.BadGateway && database is null);

    private string Url(int host) => $"http://127.0.0.1:{_ports[host] + 1}";

    private IEnumerable<string> Settings(int host)
    {
        yield return $"--urls={Url(host)}";
        yield return $"--Waverless:DataFolder=data{host}";
        if (database is not null)
        {
            yield return $"--Database={database}";
            yield return "--Waverless:Postgres:Address=127.0.0.1";
            yield break;
        }

        yield return $"--Waverless:NodeId={host + 1}";
        yield return "--Waverless:CertificateFolder=certificates";
        yield return "--Waverless:Nodes:1:Spec:1=meta";
        yield return "--Waverless:Nodes:1:Spec:2=master";
        foreach (var (index, port) in _ports.Index())
        {
            yield return $"--Waverless:Nodes:{index + 1}:Addr=127.0.0.1:{port}";
            yield return $"--Waverless:Nodes:{index + 1}:Spec:0=worker";
        }
    }

    private async Task<(HttpStatusCode Status, string Text)> SendAsync(HttpRequestMessage request)
    {
        try
        {
            using var response = await _client.SendAsync(request);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (Exception exception)
            when (exception is HttpRequestException or SocketException or TaskCanceledException)
        {
            return (HttpStatusCode.ServiceUnavailable, exception.Message);
        }
    }
}
