using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using Notes.Content;
using Waverless.Kv;

namespace Notes;

public sealed class NoteTests
{
    [Fact]
    public async Task A_private_note_is_readable_only_by_its_author_and_invited_readers()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        using var bob = await site.RegisterAsync("bob");
        using var anybody = site.Open();
        var note = await site.WriteAsync(ann, "Secret", "_tea_");
        var path = $"content/notes/{note.Id}";

        Assert.Equal("<p><em>tea</em></p>\n", (await ann.GetFromJsonAsync<NoteView>(path))!.Html);
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(bob.GetAsync(path)));

        await site.ShareAsync(ann, note, "bob");
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(bob.GetAsync(path)));
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(bob.DeleteAsync(path)));
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(anybody.GetAsync(path)));

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(ann.DeleteAsync($"{path}/readers/bob")));
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(bob.GetAsync(path)));
        Assert.Equal(
            HttpStatusCode.NotFound,
            await StatusAsync(ann.PutAsync($"{path}/readers/nobody", null))
        );
    }

    [Fact]
    public async Task An_edit_of_an_outdated_version_returns_409()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        var note = await site.WriteAsync(ann, "Tea", "green");
        var path = $"content/notes/{note.Id}";
        var first = new NoteInput("Tea", "black", [], IsPublic: false, note.Version);
        var second = first with { Text = "white" };

        Assert.Equal(HttpStatusCode.OK, await StatusAsync(ann.PutAsJsonAsync(path, first)));
        Assert.Equal(HttpStatusCode.Conflict, await StatusAsync(ann.PutAsJsonAsync(path, second)));

        Assert.Equal("black", (await ann.GetFromJsonAsync<NoteView>(path))!.Note.Text);
    }

    [Fact]
    public async Task An_attached_html_file_is_served_as_a_download()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        var note = await site.WriteAsync(ann, "Files");
        var path = $"content/notes/{note.Id}/files";

        await AttachAsync(ann, $"{path}/a%20page.html", "<script>alert(1)</script>", "text/html");
        await AttachAsync(ann, $"{path}/dot.png", "not really a picture", "image/png");

        using var page = await ann.GetAsync($"{path}/a%20page.html");
        Assert.Equal("application/octet-stream", $"{page.Content.Headers.ContentType}");
        Assert.Equal("attachment", page.Content.Headers.ContentDisposition?.DispositionType);
        Assert.Equal("<script>alert(1)</script>", await page.Content.ReadAsStringAsync());
        using var picture = await ann.GetAsync($"{path}/dot.png");
        Assert.Equal("image/png", $"{picture.Content.Headers.ContentType}");
        Assert.Equal("nosniff", Assert.Single(picture.Headers.GetValues("X-Content-Type-Options")));
    }

    [Fact]
    public async Task Files_are_deleted_with_their_note()
    {
        await using var site = new Site();
        using var ann = await site.RegisterAsync("ann");
        var note = await site.WriteAsync(ann, "Files");
        var path = $"content/notes/{note.Id}";
        await AttachAsync(ann, $"{path}/files/list.txt", "tea", "text/plain");
        var files = KvRange.Prefix("file_");
        var store = site.Host.Store("content");
        Assert.Single((await store.ScanAsync(new KvScan { Range = files })).Entries);

        Assert.Equal(HttpStatusCode.NoContent, await StatusAsync(ann.DeleteAsync(path)));

        Assert.Empty((await store.ScanAsync(new KvScan { Range = files })).Entries);
    }

    private static async Task AttachAsync(HttpClient user, string path, string text, string type)
    {
        using var content = new StringContent(text);
        content.Headers.ContentType = new MediaTypeHeaderValue(type);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(user.PutAsync(path, content)));
    }

    private static async Task<HttpStatusCode> StatusAsync(Task<HttpResponseMessage> request)
    {
        using var response = await request;
        return response.StatusCode;
    }
}
