using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Waverless.Released.Updating;

/// <summary>A cluster of processes on the loopback address.</summary>
internal sealed class Hosts(string? database, string log) : IDisposable
{
    public const int Count = 3;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("waverless-update-");
    private readonly int[] _ports = FreePorts.Find(Count);
    private readonly Command?[] _processes = new Command?[Count];
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false })
    {
        Timeout = Timeout / 3,
    };
    private int _requests;

    /// <summary>Repeats an attempt until it returns null instead of a problem.</summary>
    public static async Task RetryAsync(Func<Task<string?>> attempt)
    {
        var clock = Stopwatch.StartNew();
        while (await attempt() is { } problem)
        {
            if (clock.Elapsed > Timeout)
            {
                throw new CheckException($"After {Timeout}: {problem}");
            }

            await Task.Delay(200);
        }
    }

    public void Start(int host, string[] program) =>
        _processes[host] = new Command(
            _folder.FullName,
            [
                "dotnet",
                .. program,
                $"--urls={Url(host)}",
                $"--Waverless:DataFolder=data{host}",
                .. Settings(host),
            ],
            ("DOTNET_TC_CallCountThreshold", "5000")
        );

    public Task WaitUntilReadyAsync(int host) =>
        RetryAsync(async () =>
        {
            if (_processes[host] is { HasExited: true } process)
            {
                throw new CheckException($"Host {host + 1} did not start.\n{process.Tail}");
            }

            using var request = new HttpRequestMessage(HttpMethod.Get, $"{Url(host)}/health/ready");
            var (status, text) = await SendAsync(request);
            return status == HttpStatusCode.OK ? null : $"host {host + 1} is not ready: {text}";
        });

    public async Task StopAsync(int host)
    {
        var process = _processes[host]!;
        process.CloseInput();
        if (await process.WaitAsync(Timeout) != 0)
        {
            throw new CheckException($"Host {host + 1} did not stop cleanly.\n{process.Tail}");
        }

        Remove(host);
    }

    /// <summary>Sends a request as a load balancer does: to the next host, until one is available.</summary>
    public async Task<string> PostAsync(
        string path,
        string body = "",
        string? key = null,
        HttpStatusCode expected = HttpStatusCode.OK
    )
    {
        var response = "";
        await RetryAsync(async () =>
        {
            var host = Interlocked.Increment(ref _requests) % Count;
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{Url(host)}/{path}");
            request.Content = new StringContent(body);
            if (key is not null)
            {
                request.Headers.Add("Idempotency-Key", key);
            }

            (var status, response) = await SendAsync(request);
            var problem =
                $"Host {host + 1} returned {status} instead of {expected} for {path} '{body}': {response}";
            return status == expected ? null
                : CanRepeat(status) ? problem
                : throw new CheckException(problem);
        });
        return response;
    }

    public void Dispose()
    {
        for (var host = 0; host < Count; host++)
        {
            Remove(host);
        }

        _client.Dispose();
        _folder.Delete(recursive: true);
    }

    // A call can be lost with a stopping owner, whose keys no other host takes over from its disk.
    private bool CanRepeat(HttpStatusCode status) =>
        status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout
        || (status is HttpStatusCode.BadGateway && database is null);

    private string Url(int host) => $"http://127.0.0.1:{_ports[host] + 1}";

    private IEnumerable<string> Settings(int host)
    {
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

    private void Remove(int host)
    {
        using var process = _processes[host];
        _processes[host] = null;
        File.AppendAllLines(log, process?.Lines.Prepend($"== host {host + 1}") ?? []);
    }
}
