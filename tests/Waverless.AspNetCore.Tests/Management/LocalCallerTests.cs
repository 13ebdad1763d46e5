using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Hosting.Cluster;
using Waverless.Processes.Connections;

namespace Waverless.AspNetCore.Management;

/// <summary>The user of a caller's socket decides whether the caller needs a key.</summary>
[ExpectsLog(LogId.ManagementRefused)]
public sealed class LocalCallerTests
{
    private const string Apps = "/_waverless/api/v1/apps";
    private const string Nobody = "nobody";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Apps)]
    [InlineData("/metrics")]
    [InlineData("/_waverless/")]
    public async Task Without_a_key_another_user_of_the_machine_is_refused(string path)
    {
        RequireOtherUsers();
        await using var node = await WebNode.StartAsync(_ => { });
        var url = $"{new Uri(node.Address, path)}";

        var refusal = await CurlAsync(Nobody, url);

        Assert.EndsWith("200", await CurlAsync("root", url));
        Assert.EndsWith("403", refusal);
        Assert.Contains("own user and to root", refusal);
    }

    [Fact]
    public async Task Another_user_needs_a_key_for_management_but_not_for_functions()
    {
        RequireOtherUsers();
        await using var node = await WebNode.StartAsync(
            waverless => waverless.AddFunction("shop/hello", () => "hello", f => f.Get()),
            http => http.ApiKeys.Add("right")
        );
        var url = $"{new Uri(node.Address, Apps)}";

        Assert.EndsWith("401", await CurlAsync(Nobody, url));
        Assert.EndsWith("200", await CurlAsync(Nobody, url, "-H", "X-Api-Key: right"));
        Assert.EndsWith("200", await CurlAsync(Nobody, $"{node.Address}shop/hello"));
    }

    [Theory]
    [InlineData(Nobody, "403")]
    [InlineData("root", "200")]
    public async Task The_rule_holds_for_HTTP_2_and_for_Unix_sockets(string user, string status)
    {
        RequireOtherUsers();
        var name = $"waverless-{Guid.NewGuid():N}";
        await using var node = await WebNode.StartAsync(
            _ => { },
            build: builder =>
                builder.WebHost.ConfigureKestrel(kestrel =>
                    kestrel.Listen(new UnixDomainSocketEndPoint($"\0{name}"))
                )
        );
        var http2 = $"{new Uri(node.Http2Address, Apps)}";

        Assert.EndsWith(status, await CurlAsync(user, http2, "--http2-prior-knowledge"));
        Assert.EndsWith(
            status,
            await CurlAsync(user, $"http://localhost{Apps}", "--abstract-unix-socket", name)
        );
    }

    [Fact]
    public async Task Middleware_that_replaces_the_addresses_does_not_change_the_user()
    {
        RequireOtherUsers();
        await using var node = await WebNode.StartAsync(_ => { }, host: app => app.Use(Replace));
        var url = $"{new Uri(node.Address, Apps)}";

        Assert.EndsWith("403", await CurlAsync(Nobody, url));
        Assert.EndsWith("200", await CurlAsync("root", url));

        static Task Replace(HttpContext context, RequestDelegate next)
        {
            context.Connection.RemoteIpAddress = null;
            context.Connection.RemotePort = 0;
            return next(context);
        }
    }

    /// <summary>The kernel reports root as the user of a closed socket.</summary>
    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1", false)]
    [InlineData("127.0.0.1", "127.0.0.1", true)]
    [InlineData("::ffff:127.0.0.1", "127.0.0.1", false)]
    [InlineData("127.0.0.1", "::ffff:127.0.0.1", false)]
    [InlineData("::1", "::1", false)]
    public async Task A_caller_is_local_only_while_its_socket_is_open(
        string listenAt,
        string connectTo,
        bool resets
    )
    {
        Requires.Linux("owners of TCP sockets");
        using var listener = Open(listenAt);
        listener.Bind(new IPEndPoint(IPAddress.Parse(listenAt), 0));
        listener.Listen();
        using var client = Open(connectTo);
        var port = ((IPEndPoint)listener.LocalEndPoint!).Port;
        await client.ConnectAsync(IPAddress.Parse(connectTo), port, Ct);
        using var accepted = await listener.AcceptAsync(Ct);
        Assert.True(PeerIdentity.IsSameUserOrRoot(accepted));

        client.LingerState = new LingerOption(resets, 0);
        client.Dispose();

        // A process that another test is starting can have a copy of the socket.
        await Eventually.HoldsAsync(() => PeerIdentity.IsSameUserOrRoot(accepted) == false);
        accepted.Dispose();
        Assert.False(PeerIdentity.IsSameUserOrRoot(accepted));

        static Socket Open(string address) =>
            address.Contains(':')
                ? new(SocketType.Stream, ProtocolType.Tcp)
                : new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    }

    [Fact]
    public void A_listener_on_the_port_of_a_missing_caller_is_not_the_caller()
    {
        Requires.Linux("owners of TCP sockets");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();

        Assert.Null(
            TcpSocketOwners.Find((IPEndPoint)listener.LocalEndpoint, new(IPAddress.Loopback, 1))
        );
    }

    [Fact]
    public async Task Doctor_warns_if_the_system_cannot_name_the_user()
    {
        await using var node = await WebNode.StartAsync(_ => { });
        var settings = node.Services.GetRequiredService<RequestSettings>();
        Assert.Equal(!OperatingSystem.IsLinux(), settings.TrustsUnknownUsers);

        settings.TrustsUnknownUsers = true;

        var checks = await node.Client.GetStringAsync("/_waverless/api/v1/doctor", Ct);
        Assert.Contains("RequireApiKeyOnLoopback", checks);
    }

    private static void RequireOtherUsers()
    {
        Requires.Linux("owners of TCP sockets");
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "Only root can act as another user.");
        Assert.SkipUnless(File.Exists("/usr/bin/curl"), "curl is not installed.");
    }

    /// <summary>Returns the body of the response, followed by its status.</summary>
    private static async Task<string> CurlAsync(string user, params string[] arguments)
    {
        var start = new ProcessStartInfo(
            "/usr/bin/curl",
            ["-q", "--silent", "--noproxy", "*", "--write-out", "%{http_code}", .. arguments]
        )
        {
            UserName = user,
            RedirectStandardOutput = true,
        };
        using var curl = Process.Start(start)!;
        return await curl.StandardOutput.ReadToEndAsync(Ct);
    }
}
