using Shop;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<IMailServer, ConsoleMailServer>();
builder.Services.AddWaverless();
var app = builder.Build();
app.MapWaverless();
app.Run();
