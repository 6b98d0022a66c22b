/* For LD_PRELOAD: time(), by which certificates are made and judged, is ahead by as many seconds as
 * the file WRONG_CLOCK says just now. No other clock is touched, so nothing waits longer for it. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

__attribute__((visibility("default"))) time_t time(time_t* also) {
  struct timespec now;
  timespec_get(&now, TIME_UTC);
  const char* name = getenv("WRONG_CLOCK");
  FILE* file = name != NULL ? fopen(name, "r") : NULL;
  if (file != NULL) {
    char text[32];
    if (fgets(text, sizeof text, file) != NULL) now.tv_sec += strtol(text, NULL, 10);
    fclose(file);
  }
  if (also != NULL) *also = now.tv_sec;
  return now.tv_sec;
}
