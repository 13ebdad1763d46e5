using System.Text.Json;

namespace Waverless.EndToEnd.Hosts;

/// <summary>Reads problem details from responses.</summary>
internal static class Problems
{
    /// <summary>
    /// Checks the status, the code and the detail of a problem. Returns the problem.
    /// </summary>
    public static async Task<JsonElement> AssertProblemAsync(
        this HttpResponseMessage response,
        int status,
        string code,
        params string[] named
    )
    {
        var text = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == status, $"{response.StatusCode}: {text}");
        Assert.Equal("application/problem+json", response.Content.Headers.ContentType?.MediaType);
        var problem = JsonDocument.Parse(text).RootElement;
        Assert.Equal(code, problem.GetProperty("code").GetString());
        var detail = problem.GetProperty("detail").GetString();
        Assert.All(named, name => Assert.Contains(name, detail, StringComparison.Ordinal));
        // The response contains no stack trace of the node or the guest.
        Assert.DoesNotContain("   at ", text, StringComparison.Ordinal);
        Assert.DoesNotContain("backtrace", text, StringComparison.Ordinal);
        return problem;
    }
}
