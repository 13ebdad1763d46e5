using System.Collections.Concurrent;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace Waverless.Dashboard.Hosts;

/// <summary>
/// A browser tab. Errors that the browser reports, such as script errors, blocked content or failed
/// requests, fail the test.
/// </summary>
internal sealed class Tab : IAsyncDisposable
{
    private readonly IBrowserContext _context;
    private readonly ConcurrentQueue<string> _complaints = new();

    public Tab(IBrowserContext context, IPage page)
    {
        (_context, Page) = (context, page);
        page.SetDefaultTimeout(60_000);
        page.Console += (_, message) =>
        {
            if (message.Type is "error" or "warning")
            {
                _complaints.Enqueue($"{message.Text} ({message.Location})");
            }
        };
        page.PageError += (_, error) => _complaints.Enqueue(error);
        page.Dialog += (_, dialog) => _complaints.Enqueue($"a dialog: {dialog.Message}");
    }

    public IPage Page { get; }

    public Task GoAsync(Uri address) => Page.GotoAsync(address.ToString());

    /// <summary>Waits until a text is visible.</summary>
    public Task SeeAsync(string text) =>
        Page.GetByText(text).Filter(new() { Visible = true }).First.WaitForAsync();

    /// <summary>Finds a button of the open dialog.</summary>
    public ILocator Answer(string name) =>
        Page.GetByRole(AriaRole.Dialog).GetByText(name, new() { Exact = true });

    public ILocator Button(string name) =>
        Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator Link(string name) =>
        Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    public ILocator Field(string label) => Page.GetByLabel(label, new() { Exact = true });

    /// <summary>Simulates that the tab is hidden or visible.</summary>
    public Task HideAsync(bool isHidden) =>
        Page.EvaluateAsync(
            """
            isHidden => {
              Object.defineProperty(document, 'hidden', { configurable: true, value: isHidden });
              document.dispatchEvent(new Event('visibilitychange'));
            }
            """,
            isHidden
        );

    /// <summary>Checks the accessibility of the page with axe.</summary>
    public async Task AssertAccessibleAsync()
    {
        var result = await Page.RunAxe();
        Assert.Empty(
            from violation in result.Violations
            from node in violation.Nodes
            select $"{violation.Id}: {node.Html}"
        );
    }

    /// <summary>
    /// Fails if the browser has reported errors, except those that the test has provoked.
    /// </summary>
    public void AssertCalm(string provoked = "-")
    {
        var unexpected = _complaints.Where(text => !text.Contains(provoked, Ordinal)).ToList();
        Assert.True(unexpected.Count == 0, string.Join('\n', unexpected));
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    /// <summary>
    /// Saves a screenshot for the docs in the folder <c>WAVERLESS_SCREENSHOTS</c>, if it is set.
    /// </summary>
    public async Task PictureAsync(string name)
    {
        if (Environment.GetEnvironmentVariable("WAVERLESS_SCREENSHOTS") is { Length: > 0 } folder)
        {
            await Page.ScreenshotAsync(new() { Path = Path.Combine(folder, name + ".png") });
        }
    }

    public async ValueTask DisposeAsync() => await _context.DisposeAsync();
}
