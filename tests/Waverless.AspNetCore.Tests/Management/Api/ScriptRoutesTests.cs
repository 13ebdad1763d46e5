using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using Waverless.AspNetCore.Hosts;
using Waverless.Scripts;

namespace Waverless.AspNetCore.Management.Api;

public sealed class ScriptRoutesTests
{
    private const string Rules = "/_waverless/api/v1/scripts/rules";
    private const StringComparison Ordinal = StringComparison.Ordinal;

    private const string Counter = """
        export async function count(_, { store }) {
          const next = (await store.get('n') ?? 0) + 1;
          await store.set('n', next);
          console.log(next);
          return next;
        }
        """;

    private readonly ResponseShapes _shapes = new();

    [FullRunFact]
    public async Task A_script_is_edited_through_any_node_of_a_cluster()
    {
        await using var cluster = await WebCluster.StartAsync(2, JavaScriptEngine.AddOrSkip());
        var (master, worker) = (cluster.Clients[0], cluster.Clients[1]);
        var files = Files(Counter);
        var call = new { files, function = "count" };
        Assert.Equal("1", await SendAsync(master, "POST", "/try", "output", call));
        Assert.Equal(
            "[\"count\"]",
            await SendAsync(master, "POST", "/check", "functions", new { files })
        );

        var manifest = new { path = "app.yaml", text = "limits: {queue: 3}" };
        var first = await SendAsync(
            master,
            "PUT",
            "",
            "version",
            new { files = files.Append(manifest), replaces = "" }
        );
        using var called = await worker.PostAsync(
            "/_waverless/api/v1/functions/rules/count/invoke",
            null
        );
        Assert.Equal("2", await SendAsync(master, "POST", "/try", "output", call));
        Assert.Equal("2", await SendAsync(worker, "POST", "/try", "output", call));

        var second = await SendAsync(
            worker,
            "PUT",
            "",
            "version",
            new { files = Files(Counter + "//2"), replaces = first }
        );
        using var stale = await master.PutAsJsonAsync(
            Rules,
            new { files = Files(Counter + "//3"), replaces = first }
        );
        await stale.ProblemAsync(409, "version_changed");
        using var broken = await master.PutAsJsonAsync(Rules, new { files = Files("\nlet = = 1") });
        var errors = (await broken.ProblemAsync(422, "artifact_invalid")).GetProperty(
            "scriptErrors"
        );
        Assert.Equal(2, errors[0].GetProperty("line").GetInt32());

        Assert.Equal(second, await SendAsync(master, "GET", "", "version"));
        Assert.Contains(manifest.text, await SendAsync(master, "GET", "", "files"), Ordinal);
        Assert.DoesNotContain(
            "//2",
            await SendAsync(worker, "GET", $"?version={first}", "files"),
            Ordinal
        );
        Assert.Contains(
            "ScriptContext",
            await SendAsync(master, "GET", "/declarations", "text"),
            Ordinal
        );
        Assert.NotEqual("0", await SendAsync(worker, "GET", "/usage", "calls"));
        Assert.Contains(
            "PUT scripts/{app}",
            await master.GetStringAsync("/_waverless/api/v1/audit"),
            Ordinal
        );
    }

    [Fact]
    public async Task Invalid_bodies_are_rejected_with_a_reason()
    {
        await using var node = await WebNode.StartAsync(JavaScriptEngine.AddOrSkip());
        string[] bodies =
        [
            "",
            "null",
            "{}",
            """{"files": [null]}""",
            """{"files": [{"path": "app.js"}]}""",
            """{"files": [{"path": "app.js", "text": "\ud800"}]}""",
            """{"files": [{"path": "app.js", "text": ""}, {"text": ""}]}""",
            """{"files": [{"path": "app.js", "text": ""}, {"path": "../a", "text": ""}]}""",
            """{"files": [{"path": "app.js", "text": "export function f() {}"}], "replace": "x"}""",
        ];
        foreach (var body in bodies)
        {
            using var content = new StringContent(body);
            using var response = await node.Client.PutAsync(Rules, content);
            Assert.True((int)response.StatusCode is 400 or 422, $"{body}: {response.StatusCode}");
            Assert.Contains("detail", await response.Content.ReadAsStringAsync(), Ordinal);
        }
    }

    [Fact]
    public async Task A_node_without_scripts_names_the_package_to_add()
    {
        await using var node = await WebNode.StartAsync(_ => { });

        using var response = await node.Client.PutAsJsonAsync(
            Rules,
            new { files = Files(Counter) }
        );

        var problem = await response.ProblemAsync(422, "runtime_missing");
        Assert.Contains("Waverless.Scripts.JavaScript", problem.Detail(), Ordinal);
    }

    [Fact]
    public async Task Script_requests_above_the_limit_are_refused()
    {
        await using var node = await WebNode.StartAsync(_ => { });
        var senders = Enumerable
            .Range(0, ScriptRoutes.DraftsMax)
            .Select(_ => new TcpClient())
            .ToList();
        var head = System.Text.Encoding.ASCII.GetBytes(
            $"PUT {Rules} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n"
        );
        foreach (var sender in senders)
        {
            await sender.ConnectAsync(IPAddress.Loopback, node.Client.BaseAddress!.Port);
            await sender.GetStream().WriteAsync(head);

            // The node sends 100 Continue when it begins to read the body.
            await sender.GetStream().ReadExactlyAsync(new byte[1]);
        }

        using var response = await node.Client.PutAsync(Rules, null);
        senders.ForEach(sender => sender.Dispose());

        await response.ProblemAsync(503, "overloaded");
    }

    private static object[] Files(string text) => [new { path = "app.js", text }];

    /// <summary>Checks the shape of the response, and returns one of its members.</summary>
    private async Task<string> SendAsync(
        HttpClient client,
        string method,
        string path,
        string member,
        object? body = null
    )
    {
        using var request = new HttpRequestMessage(new(method), Rules + path)
        {
            Content = body is null ? null : JsonContent.Create(body),
        };
        using var response = await client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(JsonElement.Parse(text).TryGetProperty(member, out var value), text);
        _shapes.Check(ResponseShapes.Find(method, Rules + path), text);
        return value.ToString();
    }
}
