/* Runs a command in this console. Prints the mode of the console's input when the command has turned off the echo, and
   again when the command has ended. */

#include <stdio.h>
#include <string.h>
#include <windows.h>

/* Unlike a handler of NULL, this one is not inherited by the command. */
static BOOL WINAPI ignore_ctrl_c(DWORD event)
{
    return event == CTRL_C_EVENT;
}

static BOOL has_mode(DWORD flag)
{
    DWORD mode = 0;
    GetConsoleMode(GetStdHandle(STD_INPUT_HANDLE), &mode);
    return (mode & flag) != 0;
}

/* `printf` would write each character separately, and mix them with the command's output. */
static void print(const char *text)
{
    DWORD written;
    WriteFile(GetStdHandle(STD_OUTPUT_HANDLE), text, strlen(text), &written, NULL);
}

static void print_mode(const char *moment)
{
    char line[64];
    snprintf(line, sizeof line, "\r\n%s:pasting=%d,echo=%d;\r\n", moment, has_mode(ENABLE_PROCESSED_INPUT), has_mode(ENABLE_ECHO_INPUT));
    print(line);
}

int main(void)
{
    /* The path of this program contains no space. */
    char *command = strchr(GetCommandLineA(), ' ') + 1;
    STARTUPINFOA startup = { .cb = sizeof startup };
    PROCESS_INFORMATION child;
    BOOL was_hidden = FALSE;
    DWORD code = 0;
    char line[32];

    SetConsoleCtrlHandler(ignore_ctrl_c, TRUE);
    if (!CreateProcessA(NULL, command, NULL, NULL, TRUE, 0, NULL, NULL, &startup, &child)) {
        return 1;
    }

    while (WaitForSingleObject(child.hProcess, 20) == WAIT_TIMEOUT) {
        if (!was_hidden && !has_mode(ENABLE_ECHO_INPUT)) {
            was_hidden = TRUE;
            print_mode("hidden");
        }
    }

    print_mode("ended");
    GetExitCodeProcess(child.hProcess, &code);
    snprintf(line, sizeof line, "code=%lu;\r\n", code);
    print(line);
    return 0;
}
