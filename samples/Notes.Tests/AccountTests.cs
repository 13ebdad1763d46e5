using System.Net;
using System.Net.Http.Json;
using Notes.Accounts;
using Notes.Lists;

namespace Notes;

public sealed class AccountTests
{
    [FullRunFact]
    public async Task A_session_ends_14_days_after_the_last_visit()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");

        await site.Host.AdvanceAsync(TimeSpan.FromDays(13));
        Assert.Equal(HttpStatusCode.OK, await GetAsync(ann, "lists/mine"));
        await site.Host.AdvanceAsync(TimeSpan.FromDays(13));
        Assert.Equal(HttpStatusCode.OK, await GetAsync(ann, "lists/mine"));

        await site.Host.AdvanceAsync(TimeSpan.FromDays(14));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync(ann, "lists/mine"));
    }

    [FullRunFact]
    public async Task Ten_wrong_passwords_lock_an_account_for_15_minutes()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        using var thief = site.Open();

        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(HttpStatusCode.Unauthorized, await SignInAsync(thief, "wrong horse"));
        }

        Assert.Equal(HttpStatusCode.TooManyRequests, await SignInAsync(thief, Site.Password));
        await site.Host.AdvanceAsync(TimeSpan.FromMinutes(15));
        Assert.Equal(HttpStatusCode.OK, await SignInAsync(thief, Site.Password));
    }

    [FullRunFact]
    public async Task A_new_password_ends_the_sessions_of_other_browsers()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        using var phone = site.Open();
        Assert.Equal(HttpStatusCode.OK, await SignInAsync(phone, Site.Password));

        using var changed = await ann.PostAsJsonAsync(
            "auth/change_password",
            new PasswordChange(Site.Password, "battery staple")
        );

        Assert.Equal(HttpStatusCode.NoContent, changed.StatusCode);
        Assert.Equal(HttpStatusCode.OK, await GetAsync(ann, "lists/mine"));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync(phone, "lists/mine"));
        Assert.Equal(HttpStatusCode.Unauthorized, await SignInAsync(phone, Site.Password));
        Assert.Equal(HttpStatusCode.OK, await SignInAsync(phone, "battery staple"));
    }

    [FullRunFact]
    public async Task A_user_sees_and_ends_only_own_sessions()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        using var bob = await site.RegisterAsync("bob");
        var own = Assert.Single((await ann.GetFromJsonAsync<SessionInfo[]>("auth/sessions"))!);

        using var refused = await bob.DeleteAsync($"auth/sessions/{own.Id}");
        Assert.Equal(HttpStatusCode.NotFound, refused.StatusCode);
        Assert.True(own.IsCurrent);

        using var signedOut = await ann.PostAsync("auth/sign_out", null);
        Assert.Equal(HttpStatusCode.NoContent, signedOut.StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync(ann, "lists/mine"));
        Assert.Equal(HttpStatusCode.OK, await GetAsync(bob, "lists/mine"));
    }

    [FullRunFact]
    public async Task A_closed_account_leaves_no_notes_and_cannot_be_opened_again()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        for (var i = 0; i < 25; i++)
        {
            await site.WriteAsync(ann, $"Note {i}", isPublic: true);
        }

        var password = new PasswordInput(Site.Password);
        using var closed = await ann.PostAsJsonAsync("auth/close", password);
        await site.Host.RunUntilIdleAsync();

        Assert.Equal(HttpStatusCode.NoContent, closed.StatusCode);
        using var anybody = site.Open();
        Assert.Empty((await anybody.GetFromJsonAsync<PostList>("lists/blog"))!.Items);
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync(ann, "lists/mine"));
        Assert.Equal(HttpStatusCode.Unauthorized, await SignInAsync(anybody, Site.Password));
    }

    [FullRunFact]
    public async Task Registration_rejects_a_duplicate_or_invalid_user_name()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        using var other = site.Open();

        using var taken = await other.PostAsJsonAsync(
            "auth/register",
            new Credentials("ann", "something else")
        );
        using var invalid = await other.PostAsJsonAsync(
            "auth/register",
            new Credentials("Ann Smith", "something else")
        );

        Assert.Equal(HttpStatusCode.Conflict, taken.StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, invalid.StatusCode);
        Assert.Contains("begins with a letter", await invalid.Content.ReadAsStringAsync());
    }

    private static async Task<HttpStatusCode> SignInAsync(HttpClient client, string password)
    {
        using var response = await client.PostAsJsonAsync(
            "auth/sign_in",
            new Credentials("ann", password)
        );
        return response.StatusCode;
    }

    private static async Task<HttpStatusCode> GetAsync(HttpClient client, string path)
    {
        using var response = await client.GetAsync(path);
        return response.StatusCode;
    }
}
