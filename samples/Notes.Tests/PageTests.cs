using Microsoft.Playwright;

namespace Notes;

public sealed class PageTests
{
    [DeepRunTheory]
    [InlineData(360, ColorScheme.Dark)]
    [InlineData(1280, ColorScheme.Light)]
    public async Task A_new_user_writes_finds_and_shares_a_note(int width, ColorScheme colors)
    {
        await using var browser = await Browser.OpenAsync(width, colors);
        await browser.SeeViewAsync("Blog");
        await RegisterAsync(browser);
        await browser.SeeViewAsync("My notes");

        await browser.FollowAsync("New note");
        await browser.SeeViewAsync("New note");
        await browser.EnterAsync("Title", "<i>Tea</i>");
        await browser.EnterAsync("Text", "Steep **3 minutes**.\n\n<img src=x onerror=alert(1)>");
        await browser.EnterAsync("Tags", "drinks, At Home");
        await browser.ClickAsync("Preview");
        await browser.Page.Locator("strong", new() { HasText = "3 minutes" }).WaitForAsync();
        await browser.ClickAsync("Save");
        await browser.SeeViewAsync("<i>Tea</i>");
        await browser.Page.GetByText("<img src=x onerror=alert(1)>").WaitForAsync();

        await browser.EnterAsync("Name", "bob");
        await browser.ClickAsync("Share");
        await browser.Page.GetByText("There is no user 'bob'.").WaitForAsync();

        await browser.Site.Host.RunUntilIdleAsync();
        await browser.FollowAsync("#at-home");
        await browser.SeeViewAsync("Notes with “#at-home”");
        await browser.FollowAsync("<i>Tea</i>");
        await browser.SeeViewAsync("<i>Tea</i>");
        await browser.FollowAsync("Account");
        await browser.SeeViewAsync("ann");
    }

    [DeepRunFact]
    public async Task A_user_can_add_a_picture_to_a_note_and_delete_the_note()
    {
        await using var browser = await Browser.OpenAsync(width: 800);
        await RegisterAsync(browser);
        await browser.FollowAsync("New note");
        await browser.EnterAsync("Title", "Photos");
        await browser.ClickAsync("Save");

        await browser.FollowAsync("Edit");
        await browser.SeeViewAsync("Edit the note");
        await browser
            .Page.GetByLabel("Add a file")
            .SetInputFilesAsync(
                new FilePayload
                {
                    Name = "dot.png",
                    MimeType = "image/png",
                    Buffer = Dot,
                }
            );
        await browser.Page.GetByText("dot.png is added").WaitForAsync();
        await browser.ClickAsync("Save");
        await browser.SeeViewAsync("Photos");
        Assert.Equal(
            1,
            await browser
                .Page.GetByAltText("dot.png")
                .EvaluateAsync<int>(
                    "async picture => { await picture.decode(); return picture.naturalWidth; }"
                )
        );

        browser.Page.Dialog += (_, dialog) => _ = dialog.AcceptAsync();
        await browser.ClickAsync("Delete");
        await browser.SeeViewAsync("My notes");
        await browser.Page.GetByText("You have no notes yet.").WaitForAsync();
        browser.AssertCalm();
    }

    [DeepRunFact]
    public async Task Signing_in_after_a_session_expires_returns_to_the_requested_view()
    {
        await using var browser = await Browser.OpenAsync(width: 800);
        await RegisterAsync(browser);
        await browser.SeeViewAsync("My notes");
        await browser.Site.Host.AdvanceAsync(TimeSpan.FromDays(14));

        await browser.FollowAsync("Shared");
        await browser.SeeViewAsync("Sign in");
        await browser.EnterAsync("Name", "ann");
        await browser.EnterAsync("Password", Site.Password);
        await browser.ClickAsync("Sign in");
        await browser.SeeViewAsync("Shared with you");

        browser.AssertCalm();
    }

    private static async Task RegisterAsync(Browser browser)
    {
        await browser.FollowAsync("Sign in");
        await browser.EnterAsync("Name", "ann");
        await browser.EnterAsync("Password", Site.Password);
        await browser.ClickAsync("Create an account");
    }

    /// <summary>A picture of one pixel.</summary>
    private static byte[] Dot =>
        Convert.FromBase64String(
            "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNkYPhfDwAChwGA60e6kgAAAABJRU5ErkJggg=="
        );
}
