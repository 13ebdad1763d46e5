using System.Net;
using System.Text;

namespace Waverless.AspNetCore.Guests;

public sealed class CgiHeaderTests
{
    [Theory]
    [InlineData("/app/web?echo")]
    [InlineData("/app/web?echo&fill=300000")]
    public async Task A_header_with_other_characters_than_ascii_is_encoded_or_named_in_the_error(
        string target
    )
    {
        await using var node = await WebGuest.StartAsync(
            "fns: {web: {http.post: {answer: cgi, stream: true}}}"
        );

        using var encoded = await CallAsync(
            "Status: 201\nContent-Disposition: attachment; filename=\"5 €.txt\"\nLocation: /voilà"
        );
        using var invalid = await CallAsync("X-City: Zürich");

        Assert.Equal("/voil%C3%A0", encoded.Headers.Location?.OriginalString);
        Assert.Equal("5 €.txt", encoded.Content.Headers.ContentDisposition?.FileNameStar);
        Assert.Equal(HttpStatusCode.InternalServerError, invalid.StatusCode);
        Assert.Matches("X-City.*printable ASCII", await invalid.Content.ReadAsStringAsync());

        Task<HttpResponseMessage> CallAsync(string head) =>
            node.Client.CallAsync($"POST {target}", Encoding.UTF8.GetBytes($"{head}\n\n"));
    }
}
