# Any image with BusyBox.
image: ""
# The version of the app and its schema. The database rejects one that is not a number.
version: "1"
