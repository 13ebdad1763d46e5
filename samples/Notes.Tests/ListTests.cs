using System.Net.Http.Json;
using System.Xml.Linq;
using Notes.Content;
using Notes.Lists;

namespace Notes;

public sealed class ListTests
{
    [FullRunFact]
    public async Task Search_results_reflect_edits_and_deletions()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        var note = await site.WriteAsync(ann, "Drinks", "Green tea, café au lait", tags: "At Home");

        Assert.Equal(["Drinks"], await SearchAsync(ann, "gre tea"));
        Assert.Equal(["Drinks"], await SearchAsync(ann, "CAFÉ #at-home"));
        Assert.Empty(await SearchAsync(ann, "green wine"));

        var input = new NoteInput("Drinks", "Red wine", [], IsPublic: false, note.Version);
        using var changed = await ann.PutAsJsonAsync($"content/notes/{note.Id}", input);
        await site.Host.RunUntilIdleAsync();
        Assert.Empty(await SearchAsync(ann, "tea"));
        Assert.Equal(["Drinks"], await SearchAsync(ann, "wine"));

        using var deleted = await ann.DeleteAsync($"content/notes/{note.Id}");
        await site.Host.RunUntilIdleAsync();
        Assert.Empty(await SearchAsync(ann, "wine"));
    }

    [FullRunFact]
    public async Task A_shared_note_is_in_the_lists_of_its_reader()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        using var bob = await site.RegisterAsync("bob");
        await site.WriteAsync(ann, "Mine", tags: "tea");
        await site.Host.AdvanceAsync(TimeSpan.FromMinutes(1));
        var note = await site.WriteAsync(ann, "Ours", tags: "tea");

        await site.ShareAsync(ann, note, "bob");

        Assert.Equal(["Ours", "Mine"], await TitlesAsync(ann, "lists/mine"));
        Assert.Equal(["Ours"], await TitlesAsync(bob, "lists/shared"));
        Assert.Empty(await TitlesAsync(bob, "lists/mine"));
        Assert.Equal(["Ours"], await SearchAsync(bob, "#tea"));
        var tag = Assert.Single((await ann.GetFromJsonAsync<TagCount[]>("lists/tags"))!);
        Assert.Equal(new TagCount("tea", 2), tag);
    }

    [FullRunFact]
    public async Task A_nightly_digest_lists_newly_shared_notes()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        using var bob = await site.RegisterAsync("bob");
        await site.Host.AdvanceAsync(TimeSpan.FromHours(12));
        await site.ShareAsync(ann, await site.WriteAsync(ann, "Tea"), "bob");
        Assert.Empty((await bob.GetFromJsonAsync<Digest[]>("lists/digests"))!);

        await site.Host.AdvanceAsync(TimeSpan.FromDays(3));

        var digest = Assert.Single((await bob.GetFromJsonAsync<Digest[]>("lists/digests"))!);
        Assert.Equal(new DateOnly(2026, 1, 1), digest.Day);
        Assert.Equal(("ann", "Tea"), digest.News.Select(one => (one.Author, one.Title)).Single());
        Assert.Empty((await ann.GetFromJsonAsync<Digest[]>("lists/digests"))!);
    }

    [FullRunFact]
    public async Task The_feed_contains_public_notes_as_safe_html()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        using var anybody = site.Open();
        await site.WriteAsync(ann, "Private", "secret");
        await site.WriteAsync(ann, "A & B", "**tea** <script>x</script>", isPublic: true, "tea");

        var feed = XDocument.Parse(await anybody.GetStringAsync("lists/feed/ann"));

        XNamespace atom = "http://www.w3.org/2005/Atom";
        var entry = Assert.Single(feed.Root!.Elements(atom + "entry"));
        Assert.Equal("A & B", (string?)entry.Element(atom + "title"));
        Assert.Equal(
            "<p><strong>tea</strong> &lt;script&gt;x&lt;/script&gt;</p>\n",
            (string?)entry.Element(atom + "content")
        );
        Assert.Equal(["A & B"], await TitlesOfBlogAsync(anybody, "lists/blog?author=ann"));
        Assert.Empty(await TitlesOfBlogAsync(anybody, "lists/blog?author=bob"));
    }

    private static Task<IEnumerable<string>> SearchAsync(HttpClient user, string text) =>
        TitlesAsync(user, $"lists/search?text={Uri.EscapeDataString(text)}");

    private static async Task<IEnumerable<string>> TitlesAsync(HttpClient user, string path) =>
        (await user.GetFromJsonAsync<EntryList>(path))!.Items.Select(entry => entry.Title);

    private static async Task<IEnumerable<string>> TitlesOfBlogAsync(
        HttpClient user,
        string path
    ) => (await user.GetFromJsonAsync<PostList>(path))!.Items.Select(post => post.Title);
}
