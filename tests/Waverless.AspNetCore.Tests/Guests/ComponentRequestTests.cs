namespace Waverless.AspNetCore.Guests;

public sealed class ComponentRequestTests
{
    private const string Manifest = "fns: {web: {http.post: {call: indirect}}}";

    [Theory]
    [InlineData(60_000, true)]
    [InlineData(1 << 20, false)]
    public async Task A_component_gets_paths_and_raw_bodies_and_its_flushes_start_no_response(
        int length,
        bool isHeld
    )
    {
        await using var node = await WebGuest.StartAsync(Manifest, "component");
        var body = GuestStreamTests.RandomBytes(length);

        using var response = await node.Client.CallAsync(
            "POST /app/web/echo",
            body,
            ("Content-Encoding", "gzip")
        );

        Assert.Equal(isHeld ? length : null, response.Content.Headers.ContentLength);
        Assert.True((await response.Content.ReadAsByteArrayAsync()).AsSpan().SequenceEqual(body));
    }

    [Fact]
    public async Task A_component_echoes_each_part_before_the_next_one_is_sent()
    {
        await using var node = await WebGuest.StartAsync(Manifest, "component");

        await GuestStreamTests.ConverseAsync(node.Address, "/app/web/echo");
    }
}
