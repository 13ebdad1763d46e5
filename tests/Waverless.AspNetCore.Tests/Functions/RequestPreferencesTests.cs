using Microsoft.AspNetCore.Http;

namespace Waverless.AspNetCore.Functions;

public sealed class RequestPreferencesTests
{
    [Theory]
    [InlineData(null, null)]
    [InlineData("abc", "abc")]
    [InlineData("\"abc\"", "abc")]
    [InlineData("\"", "\"")]
    [InlineData("\"\"", "")]
    [InlineData("\"abc", "\"abc")]
    public void Quotes_around_an_idempotency_key_are_removed(string? header, string? key)
    {
        var request = new DefaultHttpContext().Request;
        request.Headers.Append("Prefer", "handling=lenient");
        if (header is not null)
        {
            request.Headers.Append("Idempotency-Key", header);
        }

        Assert.True(RequestPreferences.TryRead(request, out var wishes));
        Assert.Equal(key, wishes.IdempotencyKey);
        Assert.False(wishes.RespondAsync);
    }

    [Theory]
    [InlineData("respond-async", true)]
    [InlineData("Respond-Async", true)]
    [InlineData("wait=10, respond-async", true)]
    [InlineData("respond-async; foo=bar", true)]
    [InlineData("respond-async-not", false)]
    [InlineData("", false)]
    [InlineData(",;,", false)]
    public void Respond_async_is_found_among_other_preferences(string header, bool asked)
    {
        var request = new DefaultHttpContext().Request;
        request.Headers.Append("Prefer", header);

        Assert.True(RequestPreferences.TryRead(request, out var wishes));
        Assert.Equal(asked, wishes.RespondAsync);
        Assert.Null(wishes.IdempotencyKey);
    }

    [Fact]
    public void Repeated_prefer_headers_are_accepted_and_repeated_idempotency_keys_are_rejected()
    {
        var request = new DefaultHttpContext().Request;
        request.Headers.Append("Prefer", "wait=10");
        request.Headers.Append("Prefer", "respond-async");
        Assert.True(RequestPreferences.TryRead(request, out var wishes));
        Assert.True(wishes.RespondAsync);

        request.Headers.Append("Idempotency-Key", "a");
        request.Headers.Append("Idempotency-Key", "b");
        Assert.False(RequestPreferences.TryRead(request, out _));
    }

    [Fact]
    public void A_request_without_the_headers_has_default_preferences()
    {
        Assert.True(RequestPreferences.TryRead(new DefaultHttpContext().Request, out var wishes));
        Assert.Equal(default, wishes);
    }
}
