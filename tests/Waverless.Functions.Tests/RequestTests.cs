using Google.Protobuf;
using Waverless.Processes.Wire;

namespace Waverless.Functions;

/// <summary>Requests of functions to the node, and its answers.</summary>
public sealed class RequestTests
{
    [Fact]
    public async Task A_key_is_read_with_its_revision_or_is_absent()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add(
                "get",
                async (call, ct) =>
                    await call.GetAsync("a", ct) is { } entry
                        ? $"{entry.Key} {entry.Text} {entry.Revision}"
                        : "absent"
            )
        );
        var found = new GetReply
        {
            Found = true,
            Value = Utf8("1"),
            Revision = 5,
        };

        Assert.Equal("a 1 5", await RespondAsync(new Frame { Got = found }));
        Assert.Equal("absent", await RespondAsync(new Frame { Got = new GetReply() }));

        async Task<string> RespondAsync(Frame reply)
        {
            var request = await host.Node.CallAsync("get");
            Assert.Equal((7ul, "a"), (request.Get.Call, request.Get.Key.ToStringUtf8()));
            return await ReplyAsync(host.Node, request, reply);
        }
    }

    [Fact]
    public async Task A_scan_requests_pages_until_its_limit_is_reached()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("scan", ScanAsync)
        );
        var first = await host.Node.CallAsync("scan");
        await host.Node.SendAsync(Page(first.Id, "c", "a1", "a2"));
        var second = await host.Node.ReadAsync();

        Assert.Equal(
            (3u, true, ""),
            (first.Scan.Limit, first.Scan.Reverse, Text(first.Scan.After))
        );
        Assert.Equal((1u, "c"), (second.Scan.Limit, Text(second.Scan.After)));
        Assert.Equal("a1,a2,a3", await ReplyAsync(host.Node, second, Page(0, "d", "a3")));

        static async Task<string> ScanAsync(FunctionCall call, CancellationToken ct)
        {
            var keys = new List<string>();
            var options = new ScanOptions { Limit = 3, Reverse = true };
            await foreach (var entry in call.ScanAsync("a", options, ct))
            {
                keys.Add(entry.Key.ToString());
            }

            return string.Join(',', keys);
        }
    }

    [Fact]
    public void A_message_carries_its_debounce()
    {
        var debounce = new Debounce("k", TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30));
        var batch = new KvBatch().Enqueue("f", "", new() { Debounce = debounce });

        var sent = batch.Request.Operations[0].Enqueue.Debounce;

        Assert.Equal(("k", 2_000UL, 30_000UL), (sent.Key, sent.QuietMs, sent.LongestMs));
    }

    [Fact]
    public async Task A_batch_carries_conditions_writes_and_messages_in_order()
    {
        var options = new MessageOptions
        {
            Delay = TimeSpan.FromSeconds(2),
            Priority = MessagePriority.High,
            IdempotencyKey = "once",
            OrderingKey = "ann",
        };
        var batch = new KvBatch()
            .RequireAbsent("a")
            .RequirePresent("b")
            .RequireRevision("c", 3)
            .Set("d", "1", TimeSpan.FromSeconds(1))
            .Delete("e")
            .DeleteIfRevision("f", 4)
            .Enqueue("mail/send", "hi", options);
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add(
                "commit",
                async (call, ct) => (await call.CommitAsync(batch, ct)).ToString()
            )
        );

        var request = await host.Node.CallAsync("commit");

        Assert.Equal(
            [
                "{ \"require\": { \"key\": \"YQ==\", \"absent\": true } }",
                "{ \"require\": { \"key\": \"Yg==\", \"present\": true } }",
                "{ \"require\": { \"key\": \"Yw==\", \"revision\": \"3\" } }",
                "{ \"set\": { \"key\": \"ZA==\", \"value\": \"MQ==\", \"lifetimeMs\": \"1000\" } }",
                "{ \"delete\": { \"key\": \"ZQ==\" } }",
                "{ \"delete\": { \"key\": \"Zg==\", \"revision\": \"4\" } }",
                "{ \"enqueue\": { \"function\": \"mail/send\", \"payload\": \"aGk=\", "
                    + "\"delayMs\": \"2000\", \"priority\": 1, \"idempotencyKey\": \"once\", "
                    + "\"orderingKey\": \"ann\" } }",
            ],
            request.Commit.Operations.Select(operation => operation.ToString())
        );
        var failed = new CommitReply { FailedCondition = 2 };
        Assert.Equal(
            "CommitResult { IsCommitted = False, Revision = 0, FailedCondition = 2 }",
            await ReplyAsync(host.Node, request, new Frame { Committed = failed })
        );
    }

    [Fact]
    public async Task A_lock_is_released_once_and_a_rejected_release_does_not_fail_the_function()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("lock", LockAsync)
        );
        var taking = await host.Node.CallAsync("lock");
        var grant = new LockReply { Lock = 3, Token = 99 };
        await host.Node.SendAsync(new Frame { Id = taking.Id, Locked = grant });
        var freeing = await host.Node.ReadAsync();
        var ended = new Refusal { Status = Status.Cancelled, Error = "The call has ended." };

        Assert.True(taking.Lock.Shared);
        Assert.Equal(3u, freeing.Unlock.Lock);
        Assert.Equal("99", await ReplyAsync(host.Node, freeing, new Frame { Refusal = ended }));

        static async Task<string> LockAsync(FunctionCall call, CancellationToken ct)
        {
            await using var held = await call.LockAsync("a", shared: true, ct);
            await held.DisposeAsync();
            return $"{held.Token}";
        }
    }

    [Fact]
    public async Task Another_function_is_called_with_payload_and_key()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("call", (call, ct) => call.InvokeAsync("b/f", "in", "once", ct))
        );
        var request = await host.Node.CallAsync("call");
        var result = new Result { Body = Utf8("out"), ContentType = "text/x" };

        Assert.Equal(("b/f", "in"), (request.Invoke.Function, Text(request.Invoke.Payload)));
        Assert.Equal("once", request.Invoke.IdempotencyKey);
        Assert.Equal("out", await ReplyAsync(host.Node, request, new Frame { Result = result }));
    }

    [Fact]
    public async Task Requests_above_the_pending_limit_wait_for_a_free_slot()
    {
        await using var host = await FunctionHost.StartAsync(
            functions => functions.Add("many", ManyAsync),
            requestsMax: 2
        );
        var node = host.Node;
        await node.SendAsync(FakeNode.CallOf("many"));
        var (first, second) = (await node.ReadAsync(), await node.ReadAsync());
        // A third request would arrive before the answer to this ping.
        await node.SendAsync(new Frame { Id = 1, Ping = new Ping() });
        Assert.Equal(Frame.BodyOneofCase.Pong, (await node.ReadAsync()).BodyCase);

        await node.SendAsync(new Frame { Id = second.Id, Got = new GetReply() });
        var third = await node.ReadAsync();
        await node.SendAsync(new Frame { Id = first.Id, Got = new GetReply() });

        Assert.Equal("3", await ReplyAsync(node, third, new Frame { Got = new GetReply() }));

        static async Task<string> ManyAsync(FunctionCall call, CancellationToken ct)
        {
            var read = await Task.WhenAll(
                call.GetAsync("a", ct),
                call.GetAsync("b", ct),
                call.GetAsync("c", ct)
            );
            return $"{read.Length}";
        }
    }

    [Fact]
    public async Task A_cancelled_request_sends_a_cancel_frame_and_throws_when_the_node_confirms()
    {
        using var patience = new CancellationTokenSource();
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("give_up", GiveUpAsync)
        );
        var asked = await host.Node.CallAsync("give_up");
        await patience.CancelAsync();
        var cancel = await host.Node.ReadAsync();
        var cancelled = new Refusal { Status = Status.Cancelled };

        Assert.Equal((asked.Id, Frame.BodyOneofCase.Cancel), (cancel.Id, cancel.BodyCase));
        Assert.Equal(
            "gave up",
            await ReplyAsync(host.Node, asked, new Frame { Refusal = cancelled })
        );

        async Task<string> GiveUpAsync(FunctionCall call, CancellationToken ct)
        {
            try
            {
                await call.LockAsync("a", ct: patience.Token);
                return "locked";
            }
            catch (OperationCanceledException)
            {
                return "gave up";
            }
        }
    }

    [Fact]
    public async Task A_request_longer_than_a_frame_fails_without_being_sent()
    {
        await using var host = await FunctionHost.StartAsync(
            functions =>
                functions.Add("long", (call, ct) => call.SetAsync("a", new byte[99_999], ct)),
            frameBytesMax: 65_536
        );

        Assert.Equal(Status.TooLarge, (await host.Node.CallAsync("long")).Result.Status);
    }

    private static async Task<string> ReplyAsync(FakeNode node, Frame request, Frame reply)
    {
        reply.Id = request.Id;
        await node.SendAsync(reply);
        return Text((await node.ReadAsync()).Result.Body);
    }

    private static Frame Page(ulong id, string next, params string[] keys)
    {
        var page = new ScanReply { Next = Utf8(next) };
        page.Entries.AddRange(keys.Select(key => new Entry { Key = Utf8(key) }));
        return new Frame { Id = id, Scanned = page };
    }

    private static ByteString Utf8(string text) => ByteString.CopyFromUtf8(text);

    private static string Text(ByteString bytes) => bytes.ToStringUtf8();
}
