using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Outputs;

namespace Waverless.Scripts.CSharp.Context;

public sealed class ScriptContextTests(ContextApp app) : IClassFixture<ContextApp>
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    public async Task The_store_reads_writes_and_lists_exact_values() =>
        Assert.Equal(
            """[[{"key":"k/2","value":2}],"""
                + """{"entries":[{"key":"k/1","value":9223372036854775807}],"cursor":null},"""
                + """null,"/wA=",["k/1","k/2"]]""",
            await app.Host.CallAsync("uses/keys")
        );

    [FullRunFact]
    public async Task Grants_can_be_called_with_generated_types_or_by_name() =>
        Assert.Equal(
            """[0.1234567890123456789012,2,["count","prices"]]""",
            await app.Host.CallAsync("uses/grant")
        );

    [FullRunFact]
    public async Task A_script_can_catch_refusals_by_their_codes() =>
        Assert.Equal(
            """["unknown_sku","permission_denied","invalid_argument","EncoderFallbackException"]""",
            await app.Host.CallAsync("uses/refusals")
        );

    [FullRunFact]
    public async Task The_context_has_the_invocation_the_configuration_and_the_log()
    {
        Assert.Equal(
            """["uses","facts",1,null,null,"red",null,8]""",
            await app.Host.CallAsync("uses/facts")
        );
        Assert.Contains(
            app.Host.Lines,
            line => line.Contains("Facts were read.", StringComparison.Ordinal)
        );
    }

    [FullRunFact]
    public async Task Calls_messages_timers_and_jobs_start_functions()
    {
        Assert.Matches("""^\[true,"a\\(u0022|")b"\]$""", await app.Host.CallAsync("uses/start"));

        Assert.Equal("\"message\"", await ReadAsync("sent"));
        Assert.Equal("\"timer\"", await ReadAsync("timer"));
        await ReadAsync("job");

        Task<string> ReadAsync(string key) =>
            Eventually.ReadAsync(
                () => app.Host.CallAsync("uses/read", $"\"{key}\""),
                json => json is ['"', ..]
            );
    }

    [FullRunFact]
    public async Task A_job_appends_output()
    {
        var services = app.Host.Services;
        var id = await services
            .GetRequiredService<IJobs>()
            .EnqueueJsonAsync("uses/mark", "row", ct: Ct);

        var items = services.GetRequiredService<IWorkOutputs>().OfJob(id).FollowAsync(ct: Ct);

        Assert.Equal(["row", "succeeded"], await items.Select(item => item.Text).ToListAsync(Ct));
    }

    [FullRunFact]
    public async Task An_HTTP_function_reads_its_request_and_sets_its_response()
    {
        var request = new InvocationRequest(
            "uses/web",
            Payload.From("7 "u8.ToArray(), "application/json")
        )
        {
            Trigger = TriggerKind.Http,
            HttpMethod = "POST",
            HttpPath = "/uses/web",
            HttpHead = new("a=1", [new("accept-language", "1"), new("accept-language", "2")]),
        };

        var result = await app.Host.Functions.InvokeAsync(request, Ct);

        Assert.Equal(
            (201, "\"POST /uses/web a=1 7 3720\""),
            (result.HttpStatus, result.Error ?? result.Text)
        );
        Assert.Contains(new("x-answer", "1, 2"), result.HttpHeaders);
    }

    [FullRunFact]
    public async Task The_HTTP_client_reaches_only_allowed_servers()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var request = ServeAsync();

        Assert.Equal("""[202,"application/json",7]""", await FetchAsync(app.Server));
        Assert.Equal("""["permission_denied"]""", await FetchAsync(other));

        Assert.False(other.Pending());
        Assert.Matches(
            """(?si)^POST /a\?b .*x-tenant: acme.*application/json.*{"count":2}""",
            await request
        );

        Task<string> FetchAsync(TcpListener server) =>
            app.Host.CallAsync("uses/fetch", $"\"http://{server.LocalEndpoint}/a?b\"");
    }

    private async Task<string> ServeAsync()
    {
        using var socket = await app.Server.AcceptSocketAsync(Ct);
        var (request, buffer) = ("", new byte[4096]);
        while (!request.Contains('}') && await socket.ReceiveAsync(buffer, Ct) is > 0 and var count)
        {
            request += Encoding.UTF8.GetString(buffer, 0, count);
        }

        var response =
            "HTTP/1.1 202 Accepted\r\nContent-Type: application/json\r\nContent-Length: 1\r\n\r\n7";
        await socket.SendAsync(Encoding.UTF8.GetBytes(response), Ct);
        return request;
    }
}
