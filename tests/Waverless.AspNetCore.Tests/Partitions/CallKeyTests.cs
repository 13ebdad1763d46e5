using System.Security.Claims;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Events;
using Waverless.Hosting;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Partitions;

public sealed class CallKeyTests
{
    private const string Id = "0f8fad5b-d9cb-469f-a165-70867728950e";

    private static readonly string LongKey = new('k', 100);

    /// <summary>Requests, with the key that the function returns or a part of the error.</summary>
    private static readonly (
        string Path,
        string? Body,
        string? Header,
        int Status,
        string Text
    )[] Requests =
    [
        ("acme/route?tenant=other", null, null, 200, "acme"),
        ("a.b/route", null, null, 200, "--a-2Eb"),
        ("--a-2Eb/route", null, null, 200, "---2D-2Da-2D2Eb"),
        ("number/007", null, null, 200, "7"),
        ("query?Tenant=%2B07", null, null, 200, "7"),
        ("query?tenant=1&tenant=2", null, null, 400, "more than once"),
        ("query?tenant=x", null, null, 400, "Int64"),
        ("query", null, null, 400, "query parameter"),
        ("header", """{"tenant":"b"}""", "a", 400, "differs"),
        ("header", """{"tenant":"a"}""", "a", 200, "a"),
        ("filled?page=1", null, "007", 200, "7 1"),
        ("filled?page=1&tenant=7", null, "007", 200, "7 1"),
        ("filled?page=1&tenant=8", null, "007", 400, "differs"),
        ("lone", null, LongKey, 200, LongKey),
        ("lone", "\"b\"", "a", 200, "a"),
        ("copied", "{}", "a", 200, "a"),
        ("copied", """{"TENANT":null}""", "a", 200, "a"),
        ("copied", """{"tenant":"a","Tenant":"b"}""", "a", 400, "differs"),
        ("copied", """{"tenant":"b"}""", "a", 400, "differs"),
        ("header", """{"tenant":"b"}""", null, 400, "X-Tenant"),
        ("header", "{}", "a,b", 400, "more than once"),
        ("bound", null, "007", 200, "7"),
        ("member", """{"account":{"tenant":"x"},"T\u0065nant":"ä"}""", null, 200, "ä"),
        ("member", $$"""{"pad":"{{new string('x', 200_000)}}","tenant":"z"}""", null, 200, "z"),
        ("member", $$"""{"tenant":"{{LongKey}}"}""", null, 200, LongKey),
        ("member", """{"tenant":"a","Tenant":"b"}""", null, 400, "more than once"),
        ("member", """{"tenant":null}""", null, 400, "is missing"),
        ("member", """{"tenant":""}""", null, 400, "is empty"),
        ("member", """{"tenant":[1]}""", null, 400, "string or number"),
        ("member", "{", null, 400, "not valid JSON"),
        ("nested", $$$"""{"account":{"accountId":"{{{Id.ToUpperInvariant()}}}"}}""", null, 200, Id),
        ("renamed", """{"account":{"no":12}}""", null, 200, "12"),
        ("renamed", """{"account":{"number":12}}""", null, 400, "is missing"),
        ("whole", "\"a b\"", null, 400, "missing from the query string"),
        ("whole?tenant=a", null, null, 200, "a"),
        ("whole?other=a", null, null, 400, "is missing"),
        ("a.a/calls", null, null, 200, "a.a none --b-2Ec d --e f g"),
    ];

    [FullRunTheory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public async Task Requests_have_the_same_key_on_every_node_and_with_both_bindings(
        int nodes,
        bool isGenerated
    )
    {
        await using var cluster = await WebCluster.StartAsync(nodes, w => Add(w, isGenerated));
        foreach (var client in cluster.Clients)
        {
            foreach (var (path, body, header, status, text) in Requests)
            {
                var (actual, response) = await SendAsync(client, path, body, header);
                var isExpected =
                    status == 200
                        ? response == text
                        : response.Contains(text, StringComparison.Ordinal);
                Assert.True(
                    actual == status && isExpected,
                    $"{path} ({text}): {actual} {response}"
                );
            }
        }
    }

    [Fact]
    public async Task A_key_from_a_claim_needs_a_user_with_one_value()
    {
        await using var node = await WebNode.StartAsync(
            w => Add(w, isGenerated: true),
            host: app =>
                app.Use(
                    (context, next) =>
                    {
                        if (context.Request.Headers["X-Tenant"] is [{ } values])
                        {
                            var claims = values.Split('+', StringSplitOptions.RemoveEmptyEntries);
                            context.User = new(
                                new ClaimsIdentity(
                                    claims.Select(one => new Claim("tid", one)),
                                    "test"
                                )
                            );
                        }

                        return next(context);
                    }
                )
        );
        const string Body = """{"tenant":"a"}""";

        Assert.Equal((200, "a"), await SendAsync(node.Client, "claim", Body, "a"));
        Assert.Equal(401, (await SendAsync(node.Client, "claim", Body, null)).Status);
        Assert.Equal(403, (await SendAsync(node.Client, "claim", Body, "+")).Status);
        Assert.Equal(403, (await SendAsync(node.Client, "claim", Body, "a+b")).Status);
    }

    [Fact]
    public async Task An_explicit_key_must_agree_with_the_declared_key()
    {
        await using var node = await WebNode.StartAsync(w => Add(w, isGenerated: true));
        var invoker = node.Services.GetRequiredService<IFunctionInvoker>();
        var payload = Payload.FromText("""{"account":{"no":7}}""");

        var same = await invoker.InvokeAsync(new("desk/renamed", payload) { PartitionKey = "07" });
        var other = await invoker.InvokeAsync(new("desk/renamed", payload) { PartitionKey = "8" });
        var tried = await SendAsync(
            node.Client,
            "../_waverless/api/v1/functions/desk/header/invoke?partition=acme",
            "{}",
            null
        );

        Assert.Equal("7", same.Text);
        Assert.Contains("is '7' in the input, but the caller gave '8'", other.Error);
        Assert.Contains("\"acme\"", tried.Text);
    }

    [Fact]
    public async Task A_replay_has_the_key_of_the_recorded_request()
    {
        const string History = "../_waverless/api/v1/invocations";
        await using var node = await WebNode.StartAsync(w => Add(w, isGenerated: true));
        await SendAsync(node.Client, "acme/route", null, null);
        string? id = null;
        await Eventually.HoldsAsync(async () =>
        {
            using var page = JsonDocument.Parse(
                (await SendAsync(node.Client, History, null, null)).Text
            );
            id = page
                .RootElement.GetProperty("invocations")
                .EnumerateArray()
                .Select(one => one.GetProperty("id").GetString())
                .FirstOrDefault();
            return id is not null;
        });

        Assert.Contains(
            "\"acme\"",
            (await SendAsync(node.Client, $"{History}/{id}/replay", "", null)).Text
        );
    }

    [Fact]
    public async Task Stored_requests_messages_and_key_changes_have_keys()
    {
        await using var node = await WebNode.StartAsync(w =>
            Add(w, isGenerated: true)
                .AddFunction(
                    "desk/changed",
                    () => { },
                    f => f.OnSet("n_{}_{Tenant}").PartitionBy("tenant")
                )
        );
        var app = AppSettingsTests.ManifestOf(node.Services);
        string? KeyOf(
            string function,
            string text,
            EventFlags flags = default,
            EventKind kind = EventKind.Message
        ) =>
            app.Find(function)!
                .PartitionBy!.InEvent(
                    new()
                    {
                        Kind = kind,
                        Flags = flags,
                        Key = Encoding.UTF8.GetBytes(text),
                        Payload = Encoding.UTF8.GetBytes(text),
                    }
                );
        const EventFlags Request = EventFlags.Request | EventFlags.Values;

        Assert.Equal("a", KeyOf("route", "{\"route\":{\"tenant\":\"a\"}}\n", Request));
        Assert.Equal("7", KeyOf("query", "{}\ntenant=07\nbody", Request | EventFlags.Query));
        Assert.Null(KeyOf("header", "{}\n{\"tenant\":\"a\"}", Request));
        Assert.Equal("a", KeyOf("header", "{\"tenant\":\"a\"}"));
        Assert.Equal(Id, KeyOf("nested", $$$"""{"account":{"account_id":"{{{Id}}}"}}"""));
        Assert.Equal("7", KeyOf("escalate", """{"account":{"no":"07"}}"""));
        Assert.Equal("b", KeyOf("changed", "n_a_b", kind: EventKind.KeySet));

        node.Client.DefaultRequestHeaders.Add("Prefer", "respond-async");
        Assert.Equal(400, (await SendAsync(node.Client, "member", "{}", null)).Status);
    }

    private static IWaverlessBuilder Add(IWaverlessBuilder w, bool isGenerated)
    {
        w.AddFunctionClient(caller => new DeskClient(caller));
        return isGenerated
            ? w.AddDeskFunctions()
            : w.AddFunction("desk/route", DeskFunctions.Route, f => f.Get("{tenant}/route").Rpc())
                .AddFunction("desk/number", DeskFunctions.Number, f => f.Get("number/{id:int}"))
                .AddFunction("desk/query", DeskFunctions.Query)
                .AddFunction("desk/header", DeskFunctions.Header)
                .AddFunction("desk/filled", DeskFunctions.Filled)
                .AddFunction("desk/lone", DeskFunctions.Lone)
                .AddFunction("desk/copied", DeskFunctions.Copied)
                .AddFunction("desk/bound", DeskFunctions.Bound)
                .AddFunction("desk/member", DeskFunctions.Member)
                .AddFunction("desk/nested", DeskFunctions.Nested)
                .AddFunction("desk/renamed", DeskFunctions.Renamed)
                .AddFunction("desk/whole", DeskFunctions.Whole)
                .AddFunction("desk/inherit", DeskFunctions.Inherit, f => f.Rpc())
                .AddFunction("desk/total", DeskFunctions.Total, f => f.Rpc().Writes("total"))
                .AddFunction(
                    "desk/calls",
                    DeskFunctions.Calls,
                    f => f.Http(HttpVerb.Get, "{tenant}/calls")
                );
    }

    private static async Task<(int Status, string Text)> SendAsync(
        HttpClient client,
        string path,
        string? body,
        string? header
    )
    {
        using var request = new HttpRequestMessage(
            body is null ? HttpMethod.Get : HttpMethod.Post,
            $"/desk/{path}"
        );
        request.Content = body is null or ""
            ? null
            : new StringContent(body, null, "application/json");
        if (header is not null)
        {
            request.Headers.Add("X-Tenant", header);
        }

        using var response = await client.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
